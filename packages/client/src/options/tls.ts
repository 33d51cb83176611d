/** The `tls` option of the Node client. `node/tls-options.ts` validates it. */

/** The contents of a PEM file, not its path. */
export type Pem = string | Uint8Array;

export interface TlsOptions {
  /**
   * The CAs to trust instead of Node's bundled list, such as the cluster's own. Kafka: `ssl.truststore.certificates`.
   */
  readonly ca?: Pem | readonly Pem[] | undefined;
  /**
   * A client certificate, followed by any intermediate CAs. Without `auth`, it identifies the client as
   * `User:CN=COMMON_NAME`. Kafka: `ssl.keystore.certificate.chain`.
   */
  readonly cert?: Pem | undefined;
  /** The unencrypted private key of `cert`. Kafka: `ssl.keystore.key`. */
  readonly key?: Pem | undefined;
  /** The name that every server's certificate must have, as when you connect through a tunnel. Default: the host's. */
  readonly servername?: string | undefined;
}
