/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export { decompressStream } from './copy/decompress-stream.ts';
export type { CopiedRange } from './copy/range-builder.ts';
export { type CopyPorts, type FetchedRecords, readRanges, UnstorableRecord } from './copy/read-ranges.ts';
export { Decoder } from './decode.ts';
export { Encoder } from './encode.ts';
export type { FromKafkaOptions } from './from-kafka.ts';
