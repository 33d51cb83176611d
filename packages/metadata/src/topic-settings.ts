import { dayMs, kib, mib, safeMax, type TopicSetting } from './setting-declaration.ts';

export const topicDeclarations = {
  'cleanup.policy': {
    kind: 'choice',
    choices: ['delete', 'compact', 'compact,delete', 'queue'],
    defaultValue: 'delete',
    description:
      '`delete` removes old segments by `retention.ms` and `retention.bytes`, `compact` [keeps the newest record per key](docs/reference/topics.md#compaction), and `compact,delete` does both. `queue` makes the topic a [job queue](docs/using/queues.md), whose records are deleted once they are finished; it can only be set at creation.',
  },
  'retention.ms': {
    kind: 'duration',
    min: 1,
    max: safeMax,
    unlimited: -1,
    defaultValue: String(7 * dayMs),
    description:
      "Deletes a segment, even the active one, this many milliseconds after its newest record was stored, whatever the records' timestamps. For `compact,delete`, see also `retention.granularity`. -1 is unlimited.",
  },
  'retention.granularity': {
    kind: 'choice',
    choices: ['record', 'segment'],
    defaultValue: 'record',
    description:
      'Applies only to `compact,delete`. With `record`, each record [expires](docs/using/tables.md#expiry) `retention.ms` after its append. With `segment`, it stays until its whole segment has expired.',
  },
  'retention.bytes': {
    kind: 'size',
    min: 1,
    max: safeMax,
    unlimited: -1,
    defaultValue: '-1',
    description:
      'Deletes the oldest sealed segment if the partition keeps at least this many bytes without it. -1 is unlimited.',
  },
  'segment.bytes': {
    kind: 'size',
    min: 4 * kib,
    max: 1024 * mib,
    defaultValue: String(256 * mib),
    description:
      "Maximum size of a segment in bytes. FleetMQ's client and CLI create a queue with 32 MiB, unless you set this.",
  },
  'segment.ms': {
    kind: 'duration',
    min: 1_000,
    max: safeMax,
    defaultValue: String(7 * dayMs),
    description: 'Rolls a segment on the first append this many milliseconds after its first record.',
  },
  'delete.retention.ms': {
    kind: 'duration',
    min: 0,
    max: safeMax,
    defaultValue: String(dayMs),
    description: 'How long compaction keeps a tombstone after the records it deletes are gone, in milliseconds.',
  },
  'min.compaction.lag.ms': {
    kind: 'duration',
    min: 0,
    max: safeMax,
    defaultValue: '0',
    description: 'Minimum time between appending a record and compacting it, in milliseconds.',
  },
  'max.compaction.lag.ms': {
    kind: 'duration',
    min: 1,
    max: safeMax,
    unlimited: -1,
    defaultValue: '-1',
    description:
      'Compaction starts once a record has waited this many milliseconds for it, even in the active segment of an idle partition. It also limits how long erased records stay on disk. -1 means 1 day in an erasable topic or a queue, and otherwise no limit. A [backup](docs/operating/backup.md#erased-records-and-deleted-rows) can lower these defaults.',
  },
  erasable: {
    kind: 'choice',
    choices: ['false', 'true'],
    defaultValue: 'false',
    description:
      'If `true`, records can be [erased](docs/reference/topics.md#erasing) by key. It cannot be turned off again, and is refused with tiered storage and for queues, which do not need it.',
    isPerTopic: true,
  },
  'backup.enable': {
    kind: 'choice',
    choices: ['true', 'false'],
    defaultValue: 'true',
    description:
      "If `false`, the backup [leaves out the topic's records](docs/operating/backup.md#leave-a-topic-out), and a restore creates the topic empty. That is refused for queues and internal topics, and with tiered storage.",
    isPerTopic: true,
  },
  'max.message.bytes': {
    kind: 'size',
    min: kib,
    max: 15 * mib,
    isCapped: true,
    defaultValue: String(mib),
    description:
      'Largest accepted record or batch in bytes, after compression. Values above 3 MiB allow [large records](docs/reference/topics.md#large-records). A value above the maximum is stored and reported as the maximum. The maximum is only 3 MiB for a queue.',
  },
  'min.insync.replicas': {
    kind: 'count',
    min: 1,
    max: 100,
    defaultValue: '2',
    description:
      "The in-sync replicas that are needed to commit. With fewer, `ACK_MAJORITY`, `ACK_ALL` and `ACK_CUSTOM` writes are rejected. A topic's own value cannot exceed its replication factor, and an inherited one is capped at it.",
  },
  'flush.policy': {
    kind: 'choice',
    choices: ['fsync', 'unsafe-interval', 'unsafe-os-cache'],
    defaultValue: 'fsync',
    description:
      '`fsync` syncs to disk before acknowledging. The others [can lose acknowledged records](docs/using/guarantees.md#what-can-lose-acknowledged-records) in a power failure: `unsafe-interval` those of the last `flush.interval.ms`, and `unsafe-os-cache` any that the operating system has not written.',
  },
  'flush.interval.ms': {
    kind: 'duration',
    min: 10,
    max: 3_600_000,
    defaultValue: '1000',
    description: 'Sync interval in milliseconds for `flush.policy=unsafe-interval`. Other policies ignore it.',
  },
  'message.timestamp.type': {
    kind: 'choice',
    choices: ['CreateTime', 'LogAppendTime'],
    defaultValue: 'CreateTime',
    description:
      "`CreateTime` keeps the timestamps that producers set. `LogAppendTime` gives new records [the leader's time](docs/reference/topics.md#append-times) instead.",
  },
  'message.timestamp.before.max.ms': {
    kind: 'duration',
    min: 1_000,
    max: safeMax,
    unlimited: -1,
    defaultValue: '-1',
    description:
      "Rejects a batch whose newest timestamp is this many milliseconds behind the broker's clock. -1 is unlimited.",
  },
  'message.timestamp.after.max.ms': {
    kind: 'duration',
    min: 1_000,
    max: safeMax,
    unlimited: -1,
    defaultValue: String(60 * 60_000),
    description:
      "Rejects a batch whose newest timestamp is this many milliseconds ahead of the broker's clock, because it would mislead searches by time. -1 is unlimited.",
  },
  'schema.compatibility': {
    kind: 'choice',
    choices: ['full', 'backward'],
    defaultValue: 'full',
    description:
      'With `full`, a new version of a JSON Schema may only add optional properties. With `backward`, it may also [accept more](docs/reference/schema-compatibility.md#json-schema), such as a new enum value.',
  },
  'schema.enforce': {
    kind: 'choice',
    choices: ['false', 'true'],
    defaultValue: 'false',
    description:
      "If `true`, the leader [refuses records](docs/using/schemas.md#enforcement) that do not match the topic's schema, and all records while the topic has none.",
    isPerTopic: true,
  },
} as const satisfies Record<string, TopicSetting>;
