/** The options of `connect` in Node. They need none of Node's types, because the root entry point declares them on every platform. */
import type { ClientOptions } from './client-options.ts';
import type { TlsOptions } from './options/tls.ts';
import type { Addresses } from './rpc/addresses.ts';

/** Give either `url` or `brokers`. */
export interface NodeConnectOptions extends ClientOptions {
  /**
   * The gateway, as `host:port` or an `http://` or `https://` URL. A path is put before the path of every call. Given
   * several, as a list or separated by commas, the client fails over from one to the next.
   */
  readonly url?: Addresses | undefined;
  /**
   * The client listeners of some brokers, each as `host:port`, in a list or separated by commas. Most admin calls need
   * `url` instead. Kafka: `bootstrap.servers`.
   */
  readonly brokers?: readonly string[] | string | undefined;
  /**
   * The CA to trust, and a client certificate. With this option, `host:port` means `https://host:port`. A server whose
   * certificate comes from a public CA needs only an `https://` address.
   */
  readonly tls?: TlsOptions | undefined;
  /**
   * With `url`, also fails over to the other servers of a cluster that has grown by invitation, including those that join later. The
   * client must be able to reach each at its `cluster.address`. By default this is on once a ping shows that `url` has one of those
   * addresses, and so stays off behind a proxy or a load balancer.
   */
  readonly discoverGateways?: boolean | undefined;
  /** Whether `connect` waits until the cluster responds. Default true. */
  readonly ping?: boolean | undefined;
  /**
   * How long a server may take to open a connection, or to respond to a keepalive. A longer time suits an overloaded server,
   * but delays failing over from a hung one. Default 5 s.
   */
  readonly connectTimeoutMs?: number | undefined;
}
