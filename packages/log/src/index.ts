export { openFrame } from './compaction/thinning.ts';
export type { LogConfig } from './config.ts';
export type { EpochEntry } from './epochs.ts';
export { MarkerSet } from './erasure/marker-set.ts';
export { type FrameMeans, thinFrame } from './erasure/thin-frame.ts';
export { isOutOfRoom } from './files.ts';
export { type Journal, type JournalOptions, openJournal } from './journal/journal.ts';
export { journaledDisk } from './journal/journaled-disk.ts';
export { KeyIndex } from './keys/key-index.ts';
export { KeyRanges, selectedKeyBytesMax } from './keys/key-ranges.ts';
export {
  type LookupBudget,
  type LookupPosition,
  type LookupRequest,
  type LookupResult,
  lookUp,
} from './keys/lookup.ts';
export type { FoundRecord } from './keys/record-reader.ts';
export { KeyIndexResources } from './keys/resources.ts';
export { hasKeyIndex } from './keys/run-files.ts';
export type { IndexSource } from './keys/source.ts';
export { openLog } from './open.ts';
export { OpenSegments } from './open-segments.ts';
export type {
  AppendOutcome,
  CompactionReport,
  CompactionRequest,
  LeaderStamp,
  PartitionLog,
  TimeAnswer,
} from './partition-log.ts';
export { IdempotencyWindow } from './producers/idempotency.ts';
export type { ProducerState } from './producers/producers.ts';
export { AbortedRanges, type EndedTransaction, type OpenTransaction } from './producers/transactions.ts';
export type { ReadAnswer, ReadRequest } from './reader.ts';
export { type Damage, DamagedRangeError, type OffsetRange } from './repair/damage.ts';
export { countExpired } from './retention.ts';
export { frameTime, indexedFrame } from './scan.ts';
export { TailMemory } from './tail-memory.ts';
export { findInBatch, type TimeQuery } from './time-lookup.ts';
