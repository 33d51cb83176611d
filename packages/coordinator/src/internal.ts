/** Internal to FleetMQ's own packages. Any release may change or remove these names. */

export { isIdleGroupRecord } from './groups/idle-records.ts';
export { isValidId } from './groups/requests.ts';
export { foldPage, partNameOf } from './queues/change-codec.ts';
export { Countdowns, expectedDueMs } from './queues/countdowns.ts';
export { limitWait } from './queues/delays.ts';
export { eraseJob, isErasable, removableTombstones } from './queues/erasure.ts';
export { replayedBytesMax } from './queues/memory.ts';
export { MemoryPool, type PoolMember } from './queues/memory-pool.ts';
export type { Needs } from './queues/needs.ts';
export type { JobRules } from './queues/new-job.ts';
export { rankOf } from './queues/order.ts';
export { allStatuses, hasStatus, jobsWithStatus } from './queues/overview.ts';
export { cursorsSlot, pageOffsets } from './queues/record-codec.ts';
export type { ResultBlock } from './queues/result-block.ts';
export type { JobResult } from './queues/result-codec.ts';
export { ResultIndex } from './queues/result-index.ts';
export { newestFirst, noticeMs, type ResultCursor } from './queues/results.ts';
export { QueueCopy } from './queues/snapshot.ts';
export type { PendingRead } from './queues/stored-pages.ts';
export { isVersioned } from './queues/stored-slots.ts';
export type { Throughput } from './queues/tally.ts';
export { startsWithParked, UnfinishedRuns, unfinishedRunsOf } from './queues/unfinished-runs.ts';
export { updatedValueOf } from './queues/updated-values.ts';
export { type Entry, isFinished, isStandIn, isSuspect, jobState } from './queues/values.ts';
export { type NamingCaller, namedTransactionOf } from './transactions/named.ts';
