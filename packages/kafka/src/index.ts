export type { TranscodingPorts } from './batch-layout.ts';
export { compressKafkaRecords } from './compress.ts';
export * from './consumer-protocol.ts';
export { decompressStream } from './copy/decompress-stream.ts';
export type { CopiedRange } from './copy/range-builder.ts';
export { type CopyPorts, type FetchedRecords, readRanges, UnstorableRecord } from './copy/read-ranges.ts';
export { Decoder } from './decode.ts';
export { Encoder } from './encode.ts';
export * from './errors.ts';
export * from './frames.ts';
export type { FromKafkaOptions } from './from-kafka.ts';
export {
  type BatchSequence,
  fromKafkaBatch,
  type KafkaBatch,
  peekSequence,
  readKafkaBatch,
  retryKeyOf,
} from './from-kafka.ts';
export { fromKafkaIdentity, type ProducerIdentity, toKafkaIdentity } from './producer-identity.ts';
export { BudgetExceeded, RequestBudget } from './request-budget.ts';
export { type Api, type Init, noUuid } from './schema.ts';
export { type KafkaRecords, toKafkaRecords } from './to-kafka.ts';
