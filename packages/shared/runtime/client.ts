/** The part of the runtime that the Node client needs. It must not load the logger, the configuration or the server. */
export type { LaneTransport } from './lane/client.ts';
export { nodeChecksum } from './node-checksum.ts';
export { createRpcPool } from './rpc-client.ts';
