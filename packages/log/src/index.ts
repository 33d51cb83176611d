export { defaultLogConfig, type LogConfig, logConfig } from './config.ts';
export type { EpochEnd, EpochEntry } from './epochs.ts';
export { isOutOfRoom } from './files.ts';
export { type Journal, type JournalOptions, openJournal } from './journal/journal.ts';
export { journaledDisk } from './journal/journaled-disk.ts';
export { openLog } from './open.ts';
export { OpenSegments } from './open-segments.ts';
export type {
  AppendOutcome,
  CompactionReport,
  CompactionRequest,
  LeaderStamp,
  LogOptions,
  PartitionLog,
  ProducerExport,
  RecoveryReport,
  RetentionReport,
  TimeAnswer,
} from './partition-log.ts';
export type { ProducerState, StoredBatch } from './producers/producers.ts';
export { AbortedRanges, type EndedTransaction, type OpenTransaction } from './producers/transactions.ts';
export type { ReadAnswer, ReadRequest } from './reader.ts';
export { countExpired } from './retention.ts';
export { frameTime, indexedFrame } from './scan.ts';
export { TailMemory } from './tail-memory.ts';
export { findInBatch, type TimeQuery } from './time-lookup.ts';
