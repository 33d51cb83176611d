export { apiVersion, assertMajor, readVersion } from '@fleetmq/shared';
export { CursorEncoder, type CursorEntry, cursorEntriesMax, decodeCursor, encodeCursor } from './cursor.ts';
export { equalValues } from './equal.ts';
export { differenceOf, type MetadataEvent, partitionKey } from './events.ts';
export {
  type FeatureLevels,
  features,
  hasLevel,
  levelOf,
  raisingLevel,
  requireLevel,
  servedLevel,
  supportedFeatures,
  unsupportedFeature,
  whatLevelBrings,
} from './features.ts';
export { formerPasswordsMax, keptPassword, withFormerPasswords, withoutKeptPassword } from './former-passwords.ts';

export { MetadataImage } from './image.ts';
export * from './imports.ts';
export { assertSafeForInternal, liftInternalLimits } from './internal-settings.ts';
export { groupsTopic, isInternalTopic, partitionOfId, transactionsTopic } from './internal-topics.ts';
export { kafkaOperations } from './kafka-operations.ts';
export { kafkaSettings, longMax } from './kafka-settings.ts';
export { joinSnapshotParts, snapshotParts } from './parts.ts';
export { type SettingWithOption, settingsWithOptions, takesFalse } from './queue-options.ts';
export { queueDeclarations } from './queue-settings.ts';
export { effectiveQueueConfig, type QueueConfig } from './queues.ts';
export { RefusedTopics } from './refused-topics.ts';
export * from './remote-log.ts';
export {
  hasSegmentMarker,
  keepsSegments,
  segmentGranularity,
  segmentMarker,
} from './retention-granularity.ts';
export * from './schemas.ts';
export * from './secured-data.ts';
export * from './security.ts';
export type { SecurityView } from './security-image.ts';
export * from './servers.ts';
export { assertNoConflict } from './setting-conflicts.ts';
export type { TopicSetting } from './setting-declaration.ts';
export { isTopicSettingName, topicSettingNames, topicSettings } from './setting-table.ts';
export { amountInWords, fullDescription, rangeSentence, withoutLinks } from './setting-text.ts';
export { unknownTopicSetting } from './setting-values.ts';
export {
  describeClusterConfig,
  describeKafkaSettings,
  describeTopicConfig,
  effectiveTopicConfig,
  isBackedUp,
  isQueue,
  normalizeTopicConfig,
  schemaCompatibilityOf,
  type TopicConfig,
  type TopicConfigEntry,
  validateClusterConfig,
  validateTopicConfig,
} from './settings.ts';
export { isOfRevokedSubject } from './subject-revocations.ts';
export { topicDeclarations } from './topic-settings.ts';
export {
  addingReplicas,
  assertRestored,
  authorityOf,
  type BrokerImage,
  type BrokerState,
  backupCoordinatorOf,
  type ClusterImage,
  type ClusterOrigin,
  comparePartitions,
  compareText,
  copyOrigin,
  type EndpointImage,
  emptyCluster,
  endpointOf,
  isNeededInIsr,
  type ListenerName,
  type MetadataSnapshotImage,
  mayJoinIsr,
  noBroker,
  type PartitionImage,
  type PartitionMove,
  type ReassignmentImage,
  removingReplicas,
  replicationFactorOf,
  type SchemaVersion,
  type SlowPart,
  type TopicImage,
  type UncleanElection,
  urlOfEndpoint,
} from './values.ts';
