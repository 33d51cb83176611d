/** What the Node client needs. It must not load the server. */
export { localAddressHeader } from './call/local-address.ts';
export type { LaneTransport } from './lane/client.ts';
export { createRpcPool } from './lane/pool.ts';
