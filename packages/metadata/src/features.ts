/**
 * Features are cluster-wide formats and behaviours that have levels. A node supports levels up to the one in this
 * table, and the cluster uses the level that its metadata specifies. An operator raises a level with a command, which
 * succeeds only once every node supports that level (KIP-584). Until then nothing is written that an older node cannot
 * read, so a cluster can be upgraded one node at a time and rolled back.
 *
 * Invariants: levels in use never decrease, and a feature that is absent from the metadata is at level 1.
 */
import { DomainError } from '@fleetmq/shared';
import { levelDescriptions } from './level-descriptions.ts';
import { plainText } from './setting-text.ts';
import { compareText } from './values.ts';

interface Feature {
  /** The highest level that this version supports. */
  readonly level: number;
  /** What each level adds, starting with level 2. */
  readonly brings: readonly string[];
}

export const features = {
  'metadata.version': {
    level: 25,
    brings: Object.values(levelDescriptions).slice(1).map(plainText),
  },
} as const satisfies Record<string, Feature>;

export type FeatureName = keyof typeof features;
export type FeatureLevels = ReadonlyMap<string, number>;

const lowestLevel = 1;

/** The level that Kafka's protocol needs, in the form that `requireLevel` takes. */
export const kafkaLevel = { name: 'metadata.version', level: 8, what: "Kafka's protocol" } as const;

/** The level that backups and restores need. */
export const backupLevel = { name: 'metadata.version', level: 10, what: 'backup' } as const;

/** The level that queues need. */
export const queuesLevel = { name: 'metadata.version', level: 11, what: 'a queue' } as const;

/** The level that topic schemas need. */
export const schemasLevel = { name: 'metadata.version', level: 12, what: 'a schema' } as const;

/** The level that conditional appends need. */
export const appendLevel = { name: 'metadata.version', level: 12, what: 'a conditional append' } as const;

/** The level that the later Kafka features need. Add `what` to pass it to `requireLevel`. */
export const kafkaParityLevel = { name: 'metadata.version', level: 13 } as const;

/** The level at which backups have an identity and brokers keep files about them. Add `what` as above. */
export const backupHistoryLevel = { name: 'metadata.version', level: 14 } as const;

/** The level at which slow brokers are demoted. */
export const demotionLevel = { name: 'metadata.version', level: 15, what: 'demoting a slow broker' } as const;

/** The level at which rules can name partitions. An older node would apply such a rule to the whole topic. */
export const partitionAclsLevel = { name: 'metadata.version', level: 16, what: 'a rule for partitions' } as const;

/** The level of the later features of queues and schemas. Add `what` to pass it to `requireLevel`. */
export const applicationsLevel = { name: 'metadata.version', level: 17 } as const;

/** The level at which a replication message can carry several partitions. An older broker would read only the first. */
export const groupedReplicationLevel = { name: 'metadata.version', level: 18 } as const;

/** The level at which old records may leave the disks. An older broker would take them for deleted. */
export const tieringLevel = { name: 'metadata.version', level: 19, what: 'tiered storage' } as const;

/** The level at which a group member can have its own session timeout. An older coordinator would ignore it. */
export const sessionTimeoutLevel = {
  name: 'metadata.version',
  level: 20,
  what: "Pull in a group, or a member's session_timeout,",
} as const;

/** The level at which every node knows the subjects and key grants of tokens. */
export const endUsersLevel = {
  name: 'metadata.version',
  level: 20,
  what: 'a token with a subject or a key grant',
} as const;

/** The level at which a log may track millions of producers and keys. An older broker would keep them all on its heap. */
export const manyProducersLevel = { name: 'metadata.version', level: 20 } as const;

/** The level at which a remote log can have restored objects. An older node would drop their source and producer ID shift. */
export const borrowingLevel = {
  name: 'metadata.version',
  level: 20,
  what: 'reading restored records in place',
} as const;

/** The level at which the metadata keeps the outcome of a restore. An older controller would drop it. */
export const restoreOutcomeLevel = { name: 'metadata.version', level: 20 } as const;

/** The level at which a queue stores its jobs' options and its counts, and finished jobs are removed from between parked ones. */
export const jobOptionsLevel = { name: 'metadata.version', level: 20 } as const;

/** The level at which a queue stores updated values, holds and maximum waits, and more jobs than an older broker could load. */
export const jobUpdatesLevel = { name: 'metadata.version', level: 21 } as const;

/** The level at which restore points follow a corrected clock. That changes when misdated points expire. */
export const correctedClockLevel = { name: 'metadata.version', level: 21 } as const;

/** The level at which ACLs can name whole certificate subjects and Kafka's other operations. An older node would ignore them. */
export const kafkaAclsLevel = { name: 'metadata.version', level: 20 } as const;

export const unchangedKeysLevel = {
  name: 'metadata.version',
  level: 20,
  what: 'unchanged_keys, with which a table with onlyKeys updates a key,',
} as const;

/** The level at which every gateway checks membership. An older one could not verify such a token. */
export const membershipLevel = { name: 'metadata.version', level: 21, what: 'a grant with keysFrom' } as const;

/** The level at which every node refuses the revoked tokens of a subject. */
export const subjectRevocationLevel = {
  name: 'metadata.version',
  level: 21,
  what: "revoking a subject's tokens",
} as const;

/** The level at which every node knows a user's former passwords. */
export const formerPasswordsLevel = {
  name: 'metadata.version',
  level: 21,
  what: 'keeping a previous password',
} as const;

/** The level at which erased records, old rows and finished jobs leave the disks and the backup by a deadline. */
export const removalLevel = { name: 'metadata.version', level: 22, what: "erasing a user's data" } as const;

/** The level at which a password also has keys for SCRAM-SHA-512. An older controller would drop them. */
export const sha512Level = { name: 'metadata.version', level: 22, what: 'SCRAM-SHA-512' } as const;

/** The level at which every gateway knows `extend`. An older one would commit the cursor instead. */
export const extendLevel = { name: 'metadata.version', level: 21, what: 'extend' } as const;

/** The level at which every broker serves KeepMembers, and stores the hosts of group members. */
export const idleMembersLevel = { name: 'metadata.version', level: 21 } as const;

/** The level at which every broker applies erasure markers. An older one would keep the records, and compact the markers away. */
export const erasureLevel = { name: 'metadata.version', level: 21 } as const;

/**
 * The level of `queue.order`, which an older broker would ignore, and of Publish's `intended_time`. An older gateway would build
 * another batch for a retry of that request, which the leader would refuse.
 */
export const jobOrderLevel = { name: 'metadata.version', level: 22 } as const;

/** The level from which queues store changes to their pages, and keep more results than fit in memory. */
export const jobChangesLevel = { name: 'metadata.version', level: 22 } as const;

/** The level at which coordinators store who has initialized a transactional ID, and an idempotency key ends with its transaction. */
export const namedTransactionsLevel = { name: 'metadata.version', level: 23 } as const;

/** The level at which erasable and compacted topics rewrite a segment to remove the records before the log's start. */
export const trimmedRecordsLevel = { name: 'metadata.version', level: 23 } as const;

/** The level of `queue.stream.topic`, which an older broker would ignore. */
export const jobStreamsLevel = { name: 'metadata.version', level: 23 } as const;

/** The level at which a queue moves the IDs of finished jobs out of its pages, and stores what it has forgotten early. */
export const spilledIdsLevel = { name: 'metadata.version', level: 23 } as const;

/** The level of `backup.enable`, which an older broker would ignore. */
export const backupExclusionLevel = { name: 'metadata.version', level: 23 } as const;

/** The level at which `max.message.bytes` may exceed 3 MiB, and a record may have over 1,000 headers. */
export const largeRecordsLevel = { name: 'metadata.version', level: 24 } as const;

/** The level at which a group ID or a transactional ID may have over 249 characters. */
export const longIdsLevel = { name: 'metadata.version', level: 24 } as const;

/** The level at which early topics get more replicas on separate brokers. An older controller would not record that an operator has canceled that. */
export const raisingLevel = { name: 'metadata.version', level: 25 } as const;

/** The highest supported level of each feature, sorted by name. A node advertises these to the controllers. */
export const supportedFeatures: FeatureLevels = new Map(
  Object.entries(features)
    .map(([name, { level }]): [string, number] => [name, level])
    .sort(([left], [right]) => compareText(left, right)),
);

export function levelOf(levels: FeatureLevels, name: string): number {
  return levels.get(name) ?? lowestLevel;
}

export function hasLevel(
  inUse: FeatureLevels,
  { name, level }: { readonly name: FeatureName; readonly level: number },
): boolean {
  return levelOf(inUse, name) >= level;
}

/** Returns a human-readable description of what a level adds, or an empty string for an unknown level. */
export function whatLevelBrings(name: string, level: number): string {
  const known: Readonly<Record<string, Feature>> = features;
  return known[name]?.brings[level - lowestLevel - 1] ?? '';
}

/** Describes the first level in `inUse` that exceeds `supported`. Returns undefined if all are supported. */
export function unsupportedFeature(inUse: FeatureLevels, supported: FeatureLevels): string | undefined {
  for (const [name, level] of inUse) {
    const known = levelOf(supported, name);
    if (known < level) return `${name} is at level ${level}, and ${known} is the highest that is known`;
  }
  return undefined;
}

/** Throws UNSUPPORTED_VERSION if the cluster has not reached this level. `what` names the operation that needs it. */
export function requireLevel(
  inUse: FeatureLevels,
  { name, level, what }: { readonly name: FeatureName; readonly level: number; readonly what: string },
): void {
  const now = levelOf(inUse, name);
  if (now >= level) return;
  throw new DomainError(
    'UNSUPPORTED_VERSION',
    `${what} needs ${name} ${level}, and the cluster is at ${now}: run "fleetmq cluster upgrade" once all nodes are upgraded`,
  );
}
