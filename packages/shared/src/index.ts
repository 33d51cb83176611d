export { AssertionFailure, assert, unreachable } from './assert.ts';
export { type BackoffOptions, backoffMs } from './async/backoff.ts';
export * from './async/bulk-scheduler.ts';
export * from './async/bulk-work.ts';
export { gather } from './async/gather.ts';
export * from './async/map-concurrently.ts';
export { Pacer } from './async/pacer.ts';
export { pause } from './async/pause.ts';
export * from './async/polled-stream.ts';
export * from './async/relaying.ts';
export { Semaphore } from './async/semaphore.ts';
export { TokenBucket, type TokenRate } from './async/token-bucket.ts';
export * from './async/waiters.ts';
export { whenAborted } from './async/when-aborted.ts';
export * from './collections/busy-collections.ts';
export { chunksOf } from './collections/chunks.ts';
export * from './collections/first-where.ts';
export { Ring } from './collections/ring.ts';
export * from './conditions/backup-health.ts';
export * from './conditions/catalogue.ts';
export * from './conditions/clocks.ts';
export * from './conditions/condition.ts';
export * from './conditions/conditions.ts';
export * from './conditions/crashes.ts';
export * from './conditions/limit-exceeded.ts';
export * from './conditions/limit-log.ts';
export * from './conditions/shortages.ts';
export * from './conditions/supervised-task.ts';
export * from './contract/coordinated-ids.ts';
export * from './contract/end-users.ts';
export * from './contract/erasure-receipts.ts';
export * from './contract/history-cursor.ts';
export { multiplexedHeader, transcodedHeader } from './contract/multiplexed.ts';
export * from './contract/response-order.ts';
export * from './contract/trace-context.ts';
export * from './contract/unchanged-keys.ts';
export { apiVersion, assertMajor, readVersion } from './contract/version.ts';
export { recognizeAcrossCopies } from './errors/across-copies.ts';
export * from './errors/catalogue.ts';
export { type ErrorName, errorName, errorNumber, type StatusName } from './errors/codes.ts';
export { ConnectionError, type ConnectionFault, connectionFaultOf } from './errors/connection-error.ts';
export {
  boundText,
  DomainError,
  type DomainErrorOptions,
  excerpt,
  InvalidRecords,
  isDomainError,
  isGone,
  type RecordError,
} from './errors/errors.ts';
export * from './errors/foreign-error.ts';
export { OffsetConflictError } from './errors/offset-conflict-error.ts';
export * from './errors/page-codes.ts';
export * from './errors/statuses.ts';
export { withoutStack } from './errors/without-stack.ts';
export { combineCrc32, tableChecksum, tableCrc } from './hashes/crc32.ts';
export { murmur2, partitionOfKey } from './hashes/murmur2.ts';
export * from './ids.ts';
export { BufferPool, CountedLease, type Lease, poisonByte } from './memory/buffer-pool.ts';
export * from './memory/cache-users.ts';
export * from './memory/large-buffers.ts';
export * from './memory/leased-slabs.ts';
export * from './memory/memory-budget.ts';
export * from './memory/memory-governor.ts';
export type { MemoryUseName } from './memory/memory-uses.ts';
export * from './memory/message-budget.ts';
export * from './memory/server-buffers.ts';
export { Slabs, transientBytes } from './memory/slabs.ts';
export * from './portable.ts';
export * from './ports/forwarding-disk.ts';
export * from './ports/ports.ts';
export { seededRandom } from './ports/prng.ts';
export { randomId } from './ports/random-id.ts';
export * from './ports/running-time.ts';
export * from './previous-release.ts';
export * from './protobuf/bytes.ts';
export * from './protobuf/common-fields.ts';
export { equalBytes } from './protobuf/equal-bytes.ts';
export * from './protobuf/error-fields.ts';
export * from './protobuf/fields.ts';
export * from './protobuf/implied-fields.ts';
export * from './protobuf/shared-response.ts';
export { writeTopicPartition } from './protobuf/topic-partition-field.ts';
export * from './queues/job-options.ts';
export * from './queues/job-stream.ts';
export * from './queues/jobs.ts';
export * from './queues/wait-calls.ts';
export { releaseVersion } from './release.ts';
export type { FileRole } from './storage-guard/guarded-disk.ts';
export { GuardedFile } from './storage-guard/guarded-file.ts';
export * from './storage-guard/storage-guard.ts';
export * from './summaries/fetch.ts';
export * from './summaries/head-fields.ts';
export * from './summaries/produce.ts';
export * from './summaries/summarizer.ts';
export * from './text/count-of.ts';
export { replaceJsonNumbers } from './text/json-numbers.ts';
export * from './text/long-json.ts';
export { formatPartitionRanges, parsePartitionRange } from './text/partition-ranges.ts';
export * from './text/shell-word.ts';
export { suggestion } from './text/suggestion.ts';
export {
  parseByteRate,
  parseByteSize,
  parseBytes,
  parseBytesPerSecond,
  parseCount,
  parseDuration,
  parseMilliseconds,
} from './text/units.ts';
