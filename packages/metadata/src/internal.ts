/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export {
  borrowingLevel,
  correctedClockLevel,
  endUsersLevel,
  extendLevel,
  formerPasswordsLevel,
  idleMembersLevel,
  jobChangesLevel,
  jobOptionsLevel,
  jobOrderLevel,
  jobStreamsLevel,
  jobUpdatesLevel,
  kafkaAclsLevel,
  largeRecordsLevel,
  longIdsLevel,
  manyProducersLevel,
  membershipLevel,
  namedTransactionsLevel,
  removalLevel,
  restoreOutcomeLevel,
  sessionTimeoutLevel,
  sha512Level,
  spilledIdsLevel,
  subjectRevocationLevel,
  trimmedRecordsLevel,
  unchangedKeysLevel,
} from './features.ts';
export { formerPasswordsMax, keptPassword, withFormerPasswords, withoutKeptPassword } from './former-passwords.ts';
export * from './imports.ts';
export { kafkaOperations } from './kafka-operations.ts';
export { levelDescriptions } from './level-descriptions.ts';
export { type SettingWithOption, settingsWithOptions, takesFalse } from './queue-options.ts';
export { queueDeclarations } from './queue-settings.ts';
export {
  granularityLevel,
  hasSegmentMarker,
  keepsSegments,
  recordExpiryLevel,
  segmentGranularity,
  segmentMarker,
  segmentSettingAt,
} from './retention-granularity.ts';
export * from './secured-data.ts';
export * from './servers.ts';
export { amountInWords, fullDescription, rangeSentence, withoutLinks } from './setting-text.ts';
export { isBackedUp, normalizeTopicConfigFor } from './settings.ts';
export { isOfRevokedSubject } from './subject-revocations.ts';
export { topicDeclarations } from './topic-settings.ts';
export { authorityOf, copyOrigin } from './values.ts';
