export type { ClassicCaller, Pending } from './groups/classic/requests.ts';
export { type DescribedConsumer, specialEpochs } from './groups/consumer/requests.ts';
export { GroupCoordinator } from './groups/coordinator.ts';
export { isIdleGroupRecord } from './groups/idle-records.ts';
export { defaultGroupLimits, type GroupLimits } from './groups/limits.ts';
export type { GroupDescription, GroupPage, GroupSummary } from './groups/overview.ts';
export { assertNativePattern, kafkaPatternLimits, TopicPatterns } from './groups/patterns.ts';
export {
  barrierRecord,
  decodeGroupRecord,
  encodeGroupRecord,
  memberKeyPrefix,
  type StoredRecord,
} from './groups/record-codec.ts';
export type {
  CallMoment,
  CommitRequest,
  Decision,
  HeartbeatRequest,
  JoinRequest,
  OffsetAnswer,
  OffsetToCommit,
} from './groups/requests.ts';
export { assertCoordinatedId } from './groups/requests.ts';
export type { TransactionEnd } from './groups/staged.ts';
export type { Group, GroupRecord, TopicsView } from './groups/values.ts';
export { QueueCoordinator } from './queues/coordinator.ts';
export type { SpillStep } from './queues/ids/id-spill.ts';
export { SpilledIds } from './queues/ids/spilled-ids.ts';
export { type JobEvent, type JobReport, jobEvents } from './queues/jobs/attempts.ts';
export { limitWait } from './queues/jobs/delays.ts';
export { eraseJob, removableTombstones } from './queues/jobs/erasure.ts';
export type { JobRules } from './queues/jobs/new-job.ts';
export { jobOfRecord } from './queues/jobs/new-job.ts';
export {
  allStatuses,
  type Fate,
  firstUnfinishedOffset,
  hasStatus,
  type JobStatus,
  overviewOf,
  type QueueOverview,
  statusOf,
} from './queues/jobs/overview.ts';
export type { Throughput } from './queues/jobs/tally.ts';
export { startsWithParked, UnfinishedRuns, unfinishedRunsOf } from './queues/jobs/unfinished-runs.ts';
export { updatedValueOf } from './queues/jobs/updated-values.ts';
export { replayedBytesMax } from './queues/memory/memory.ts';
export { MemoryPool, type PoolMember } from './queues/memory/memory-pool.ts';
export { QueueMemory } from './queues/memory/queue-memory.ts';
export type { Operation } from './queues/paging/operation.ts';
export type { CancellableJob, LoadedJob, LoadedResults, Lookup } from './queues/paging/operations.ts';
export type { SafeQueue } from './queues/queue.ts';
export { Queue, queueLeaderLeaseMs } from './queues/queue.ts';
export type { JobSchedule, NewSchedule } from './queues/recurring/timetable.ts';
export type { ResultBlock } from './queues/results/result-block.ts';
export type { JobResult } from './queues/results/result-codec.ts';
export { ResultIndex } from './queues/results/result-index.ts';
export { newestFirst, noticeMs, type ResultCursor } from './queues/results/results.ts';
export { Countdowns, expectedDueMs } from './queues/scheduling/countdowns.ts';
export { jobResponseBytes } from './queues/scheduling/leasing.ts';
export { rankOf } from './queues/scheduling/order.ts';
export { foldPage, partNameOf } from './queues/storage/change-codec.ts';
export { cursorsSlot, decodeQueueRecord, encodeQueueRecord, pageOffsets } from './queues/storage/record-codec.ts';
export { QueueCopy } from './queues/storage/snapshot.ts';
export type { PendingRead } from './queues/storage/stored-pages.ts';
export { isSpilled } from './queues/storage/stored-slots.ts';
export {
  attemptsOf,
  createJob,
  defaultQueueLimits,
  type Entry,
  isFinished,
  isStandIn,
  isSuspect,
  type Job,
  type JobPosition,
  jobState,
  type Lessee,
  type NewJob,
  type QueueLimits,
  type QueueMoment,
  type QueueRecord,
} from './queues/values.ts';
export { Suspicions } from './suspicions.ts';
export { TransactionCoordinator } from './transactions/coordinator.ts';
export { defaultTransactionLimits, type TransactionLimits } from './transactions/limits.ts';
export { findNamedTransaction, type NamingCaller } from './transactions/named.ts';
export { decodeTransactionRecord, encodeTransactionRecord } from './transactions/record-codec.ts';
export type {
  EndRequest,
  EnlistRequest,
  InitRequest,
  NextIdentity,
  ProducerIdentity,
  Resolved,
  ResolveRequest,
  TransactionCaller,
} from './transactions/requests.ts';
export type { EnlistedPartition, TransactionalProducer, TransactionRecord } from './transactions/values.ts';
