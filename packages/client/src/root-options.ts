/** Completes the options of the root entry point's `connect` with a local server's address. */
import { DomainError } from '@fleetmq/shared';
import type { NodeConnectOptions } from './node-options.ts';
import { requireObject } from './options/check-options.ts';
import type { Addresses } from './rpc/addresses.ts';
import type { WebConnectOptions } from './web.ts';

/**
 * The options of every platform, because a project's compiler cannot know where each file will run. Only Node accepts `brokers`,
 * `tls`, `discoverGateways` and `connectTimeoutMs`. Only the other platforms accept `protocol` and `fetch`.
 */
export interface ConnectOptions extends NodeConnectOptions, Pick<WebConnectOptions, 'protocol' | 'fetch'> {
  /**
   * The gateway, as `host:port` or an `http://` or `https://` URL. Given several, as a list or separated by commas, the
   * client fails over from one to the next. Default `127.0.0.1:7600`, where `fleetmq server` listens.
   *
   * A URL has no query or fragment. Its path, as in `https://example.com/staging`, is put before the path of every
   * call, for a proxy that routes by it and strips it.
   */
  readonly url?: Addresses | undefined;
}

/** It has no scheme, so that the option `tls` selects HTTPS. */
const localAddress = '127.0.0.1:7600';

export function withLocalAddress(options: ConnectOptions): ConnectOptions {
  // The message leaves out the address, which may contain a password.
  if (typeof options === 'string' || options instanceof URL) {
    throw new DomainError('INVALID_CONFIG', 'connect() takes an object: pass the address as connect({ url })');
  }
  requireObject('connect()', options, {});
  const url = options.url ?? (options.brokers ? undefined : localAddress);
  return { ...options, url };
}
