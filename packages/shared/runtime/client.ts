/** The part of the runtime that the Node client needs. It must not load the logger or the configuration. */
export { nodeChecksum } from './node-checksum.ts';
