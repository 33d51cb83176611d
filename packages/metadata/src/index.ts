export { apiVersion, assertMajor, readVersion } from '@fleetmq/shared';
export { CursorEncoder, type CursorEntry, cursorEntriesMax, decodeCursor, encodeCursor } from './cursor.ts';
export { equalValues } from './equal.ts';
export { differenceOf, type MetadataEvent, partitionKey } from './events.ts';
export {
  appendLevel,
  applicationsLevel,
  backupHistoryLevel,
  backupLevel,
  demotionLevel,
  type FeatureLevels,
  type FeatureName,
  features,
  groupedReplicationLevel,
  hasLevel,
  kafkaLevel,
  kafkaParityLevel,
  levelOf,
  partitionAclsLevel,
  queuesLevel,
  raisingLevel,
  requireLevel,
  schemasLevel,
  supportedFeatures,
  tieringLevel,
  unsupportedFeature,
  whatLevelBrings,
} from './features.ts';
export type { BrokerHolding } from './holdings.ts';
export { MetadataImage } from './image.ts';
export { assertSafeForInternal, liftInternalLimits } from './internal-settings.ts';
export { groupsTopic, isInternalTopic, partitionOfId, transactionsTopic } from './internal-topics.ts';
export { kafkaSettings, longMax } from './kafka-settings.ts';
export { joinSnapshotParts, snapshotParts } from './parts.ts';
export { effectiveQueueConfig, type QueueConfig } from './queues.ts';
export { RefusedTopics } from './refused-topics.ts';
export * from './remote-log.ts';
export * from './schemas.ts';
export * from './security.ts';
export type { SecurityView } from './security-image.ts';
export { assertNoConflict } from './setting-conflicts.ts';
export type { TopicSetting } from './setting-declaration.ts';
export { isTopicSettingName, type TopicSettingName, topicSettingNames, topicSettings } from './setting-table.ts';
export { unknownTopicSetting } from './setting-values.ts';
export {
  describeClusterConfig,
  describeKafkaSettings,
  describeTopicConfig,
  effectiveTopicConfig,
  isQueue,
  normalizeTopicConfig,
  schemaCompatibilityOf,
  type TopicConfig,
  type TopicConfigEntry,
  topicSettingLevel,
  validateClusterConfig,
  validateTopicConfig,
} from './settings.ts';
export {
  addingReplicas,
  assertRestored,
  type BrokerImage,
  type BrokerState,
  backupCoordinatorOf,
  type ClusterImage,
  type ClusterOrigin,
  comparePartitions,
  compareReassignments,
  compareText,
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
