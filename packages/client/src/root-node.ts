/** `@fleetmq/client` in Node. It must export the same names and types as `root-web.ts`. */
import type { Client } from './client.ts';
import { connect as connectNode } from './node.ts';
import { type ConnectOptions, withLocalAddress } from './root-options.ts';

/**
 * Connects to a cluster, by default to a local `fleetmq server`. One client serves any number of producers and consumers.
 *
 * The client refuses unknown options, a new group starts at `'earliest'`, and a consumer without an end waits through an
 * outage.
 *
 * In Node, the client warns once if it cannot reach any of its addresses, and retries until `timeoutMs`.
 *
 * @see docs/reference/client-api.md#entry-points-and-defaults
 * @throws INVALID_CONFIG for an invalid or misspelled option.
 * @throws NOT_AVAILABLE or TIMEOUT if the cluster does not respond within `timeoutMs`.
 * @throws UNAUTHENTICATED if the cluster is secured and the credentials are missing or wrong.
 * @example
 * await using client = await connect();
 * await client.producer().send('orders', 'one coffee');
 */
export async function connect(options: ConnectOptions = {}): Promise<Client> {
  return await connectNode(withLocalAddress(options));
}

export * from './index.ts';
export type { Pem, TlsOptions } from './options/tls.ts';
export type { ConnectOptions };
