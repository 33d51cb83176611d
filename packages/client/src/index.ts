export type { RecordHeader } from '@fleetmq/record';
export type { LoadRemedy } from '@fleetmq/record/rows';
export type { HistoryCursor } from '@fleetmq/shared';
export {
  type Clock,
  DomainError,
  type ErrorName,
  errorCatalogue,
  isDomainError,
  murmur2,
  type Offset,
  OffsetConflictError,
  partitionOfKey,
  toOffset,
} from '@fleetmq/shared';
export type { Access, Acl, AclDecision, AclListing, Acls, ListAclsOptions, LockoutOptions } from './admin/acls.ts';
export { Admin } from './admin/admin.ts';
export type { Backup } from './admin/backup.ts';
export type {
  BackupProblem,
  BackupStatus,
  BackupTopic,
  ClusterBackup,
  PlanRestoreOptions,
  RestoredTopic,
  RestoreOptions,
  RestorePlan,
  RestoreProgress,
  VerifyOptions,
  VerifyProgress,
} from './admin/backup-types.ts';
export type {
  AlterClusterConfigOptions,
  ClusterConfig,
  ClusterConfigDescription,
} from './admin/cluster-config.ts';
export type { Condition } from './admin/conditions.ts';
export type { EraseOptions } from './admin/erase.ts';
export type { EraseProgress, EraseResult, EraseSelectedOptions, EraseSelector } from './admin/erase-selected.ts';
export type { ErasureHolder, ErasureStatus } from './admin/erasure-status.ts';
export type { Features, UpdateFeaturesOptions } from './admin/features.ts';
export type { GroupDescription, Groups, ListGroupsOptions, ResetOptions } from './admin/groups.ts';
export type { Leaders, WantedLeader } from './admin/leaders.ts';
export type {
  Metrics,
  Rates,
  Throughput,
  ThroughputOptions,
  ThroughputSample,
  TopicUsage,
  TopicUsageList,
  TopicUsageOptions,
} from './admin/metrics.ts';
export type {
  ChangedJobs,
  CompletedJob,
  ConfigureQueueOptions,
  CreateQueueOptions,
  DrainQueueOptions,
  JobCursor,
  JobDescription,
  JobPage,
  JobPosition,
  JobState,
  ListAnyJobsOptions,
  ListJobsOptions,
  QueueDescription,
  QueueListing,
  QueueSettings,
  RateLimit,
} from './admin/queue-types.ts';
export type { Queues } from './admin/queues.ts';
export type { Quota, Quotas, QuotaTarget } from './admin/quotas.ts';
export type {
  CancelledReassignment,
  ReassignmentList,
  Reassignments,
  StartedReassignment,
  StartReassignmentOptions,
  WantedReplicas,
} from './admin/reassignments.ts';
export type { PartitionRepair, RepairedRange, RepairOptions } from './admin/repair.ts';
export type {
  SchemaCheck,
  SchemaFinding,
  SchemaSource,
  SchemaSummary,
  Schemas,
  SetSchemaResult,
  TopicSchema,
} from './admin/schemas.ts';
export type { InvitationStatus, ServerInvitation, ServerListing, ServerStatus, Servers } from './admin/servers.ts';
export type { Topics } from './admin/topics.ts';
export type { AbortTransactionOptions, ListTransactionsOptions, Transactions } from './admin/transactions.ts';
export type {
  AddControllerOptions,
  ClusterDescription,
  ClusterMetadata,
  ConfigureTopicOptions,
  ControllerAddress,
  CreateTopicOptions,
  DrainedBroker,
  DrainOptions,
  ListOffsetsOptions,
  ListTopicsOptions,
  OffsetListing,
  TopicDescription,
} from './admin/types.ts';
export type { Inheritance, SetUserOptions, UserListing, Users } from './admin/users.ts';
export type {
  AccessToken,
  Identity,
  LoginMethods,
  OidcProvider,
  PermissionCheck,
  RevokeTokensOptions,
} from './auth/calls.ts';
export type { Grant, Operation, ResourceType } from './auth/grants.ts';
export type { Auth, PasswordAuth, PasswordProvider, TokenAuth, TokenProvider } from './auth/options.ts';
export type { CreateTokenOptions, KeyGrant } from './auth/token-scope.ts';
export { Client, type ClientDeps } from './client.ts';
export type { ClientOptions } from './client-options.ts';
export { Consumer } from './consumer/consumer.ts';
export type { ConsumedErasure } from './consumer/erasure.ts';
export type { GroupMemberRef, PartitionOffset } from './consumer/groups/calls.ts';
export type { CommitResult } from './consumer/groups/commit-result.ts';
export type { GroupEvents, GroupListener, PartitionLag } from './consumer/groups/events.ts';
export { GroupConsumer } from './consumer/groups/group-consumer.ts';
export type { GroupConsumerOptions } from './consumer/groups/options.ts';
export type { RecordContext, RecordFailure, RetryPolicy, RunOptions } from './consumer/groups/run.ts';
export type { TransactedPosition } from './consumer/groups/transacted.ts';
export type { Last, OnlyKeys } from './consumer/keys.ts';
export { NonRetriableError } from './consumer/non-retriable-error.ts';
export type { ConsumerOptions } from './consumer/options.ts';
export type { Until } from './consumer/progress.ts';
export { type ConsumedBatch, ConsumedRecord } from './consumer/record.ts';
export { type OnUnreadable, UnreadableBatchError } from './consumer/unreadable.ts';
export type { HistoryOptions, HistoryPage } from './history/options.ts';
export type { Presence } from './live/presence.ts';
export type { PresenceMember, PresenceOptions, PresenceSnapshot } from './live/presence-types.ts';
export type { LiveStatus } from './live/run.ts';
export type { LiveStore } from './live/store.ts';
export type { View } from './live/view.ts';
export type { ViewKeys, ViewOptions, ViewRecord, ViewSnapshot } from './live/view-types.ts';
export { LoadError } from './load/load-error.ts';
export type {
  CsvCell,
  CsvCells,
  CsvColumn,
  CsvLayout,
  CsvOptions,
  LoadOptions,
  LoadPreview,
  LoadProgress,
  PreviewOptions,
} from './load/options.ts';
export { previewLoad } from './load/preview.ts';
export type { LoadSource } from './load/source.ts';
export type { CallBounds } from './options/call-bounds.ts';
export type { Acks } from './producer/acks.ts';
export type { AppendOptions, AppendRecord } from './producer/append.ts';
export type { AppendReceipt } from './producer/append-sender.ts';
export type { CompressionName, DeliveryReport, ProducerOptions, RetryReport } from './producer/options.ts';
export type { Partitioner } from './producer/partitioner.ts';
export { Producer } from './producer/producer.ts';
export type { Receipt } from './producer/receipts.ts';
export type { ForwardedRecord, HeaderInput, ProducerRecord, SendOptions } from './producer/record.ts';
export { compareValues } from './query/compare-values.ts';
export { EventFeed } from './query/events.ts';
export type { ClusterEventCategory, EventsOptions, QueryOptions } from './query/options.ts';
export type { QueryProgress } from './query/progress.ts';
export { Query } from './query/query.ts';
export type { StopReason } from './query/query-run.ts';
export type { FeedEvent } from './query/read-events.ts';
export { QueryRecord } from './query/record.ts';
export type { QueryColumn, QueryRow } from './query/row.ts';
export { InvalidExpressionError, type QueryShape } from './query/shape.ts';
export type { QueryValidation } from './query/validate.ts';
export {
  type Job,
  type JobDelay,
  LeaseLostError,
  PostponeError,
  RetryLaterError,
  type RunningJob,
} from './queues/job.ts';
export { JobError } from './queues/job-error.ts';
export type { AddOptions, JobOptions, JobReceipt, NewJob } from './queues/job-options.ts';
export type { JobRef, JobStatus } from './queues/job-status.ts';
export type { JobStreamEvent } from './queues/job-stream.ts';
export type { PrefixJob, QueuePrefixOptions } from './queues/prefix/options.ts';
export type { Queue, QueueOptions } from './queues/queue.ts';
export type { ResultOptions } from './queues/result-progress.ts';
export type { WorkerEvents } from './queues/run-job.ts';
export type { ScheduleDescription, ScheduleOptions, ScheduleTiming } from './queues/schedules.ts';
export type { Worker, WorkOptions } from './queues/worker.ts';
export type { Addresses } from './rpc/addresses.ts';
export { type Channel, type ChannelPool, createChannelPool, type RawMessage, type UnaryCall } from './rpc/channel.ts';
export { createConnectChannel } from './rpc/connect-channel.ts';
export type { ConnectionState } from './rpc/connection.ts';
export type { Entrance } from './rpc/metadata.ts';
export type { Isolation, PartitionListing, PartitionRef, Position } from './rpc/offsets.ts';
export type { TableChange } from './tables/entries.ts';
export { InvalidRecordError } from './tables/invalid-record.ts';
export type { TableOptions } from './tables/options.ts';
export type { Table, TableEvents } from './tables/table.ts';
export type { Updater } from './tables/write-plan.ts';
export type { TransactionalOptions, TransactionOptions } from './transactions/options.ts';
export { type Transaction, TransactionalProducer } from './transactions/transactional.ts';
export { codec, headerBytes, headerText, type Plain, type Serde } from './values/serde.ts';
