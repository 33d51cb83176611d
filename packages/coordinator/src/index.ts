export type { ClassicCaller, Pending } from './groups/classic/requests.ts';
export { type DescribedConsumer, specialEpochs } from './groups/consumer/requests.ts';
export { GroupCoordinator } from './groups/coordinator.ts';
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
  HeartbeatAnswer,
  HeartbeatRequest,
  JoinRequest,
  LeaveRequest,
  Membership,
  OffsetAnswer,
  OffsetToCommit,
} from './groups/requests.ts';
export { assertId } from './groups/requests.ts';
export type { TransactionEnd } from './groups/staged.ts';
export type { Group, GroupRecord, Member, TopicsView, TopicView } from './groups/values.ts';
export { QueueCoordinator } from './queues/coordinator.ts';
export { type JobEvent, type JobReport, jobEvents } from './queues/jobs/attempts.ts';
export { jobOfRecord } from './queues/jobs/new-job.ts';
export {
  type Fate,
  fateOf,
  firstUnfinishedOffset,
  type JobStatus,
  jobsFrom,
  overviewOf,
  type QueueOverview,
  statusOf,
} from './queues/jobs/overview.ts';
export { Queue, queueLeaderLeaseMs } from './queues/queue.ts';
export type { JobSchedule, NewSchedule } from './queues/recurring/timetable.ts';
export { jobResponseBytes } from './queues/scheduling/leasing.ts';
export { decodeQueueRecord, encodeQueueRecord } from './queues/storage/record-codec.ts';
export {
  attemptsOf,
  createJob,
  defaultQueueLimits,
  type Job,
  type JobPosition,
  type Lessee,
  type NewJob,
  type QueueLimits,
  type QueueMoment,
  type QueueRecord,
} from './queues/values.ts';
export { Suspicions } from './suspicions.ts';
export { TransactionCoordinator } from './transactions/coordinator.ts';
export { defaultTransactionLimits, type TransactionLimits } from './transactions/limits.ts';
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
