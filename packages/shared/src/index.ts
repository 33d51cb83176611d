export { AssertionFailure, assert, unreachable } from './assert.ts';
export { type BackoffOptions, backoffMs } from './async/backoff.ts';
export { gather } from './async/gather.ts';
export { pause } from './async/pause.ts';
export { Semaphore } from './async/semaphore.ts';
export { TokenBucket, type TokenRate } from './async/token-bucket.ts';
export { whenAborted } from './async/when-aborted.ts';
export { chunksOf } from './collections/chunks.ts';
export { Ring } from './collections/ring.ts';
export { multiplexedHeader, transcodedHeader } from './contract/multiplexed.ts';
export * from './contract/trace-context.ts';
export { apiVersion, assertMajor, readVersion } from './contract/version.ts';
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
export { OffsetConflictError } from './errors/offset-conflict-error.ts';
export * from './errors/statuses.ts';
export { withoutStack } from './errors/without-stack.ts';
export { combineCrc32, tableChecksum, tableCrc } from './hashes/crc32.ts';
export { murmur2, partitionOfKey } from './hashes/murmur2.ts';
export * from './ids.ts';
export { BufferPool, type BufferPoolOptions, CountedLease, type Lease, poisonByte } from './memory/buffer-pool.ts';
export { Slabs, transientBytes } from './memory/slabs.ts';
export * from './ports/forwarding-disk.ts';
export * from './ports/ports.ts';
export { seededRandom } from './ports/prng.ts';
export { randomId } from './ports/random-id.ts';
export * from './protobuf/bytes.ts';
export * from './protobuf/common-fields.ts';
export * from './protobuf/fields.ts';
export * from './queues/jobs.ts';
export { releaseVersion } from './release.ts';
export { replaceJsonNumbers } from './text/json-numbers.ts';
export { formatPartitionRanges, parsePartitionRange } from './text/partition-ranges.ts';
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
