/**
 * What each level of `metadata.version` enables, for `fleetmq cluster features` and the manual. Each description is
 * Markdown whose links are paths from the repository's root, and completes the sentence "This level enables ...".
 */

export const levelDescriptions: Readonly<Record<number, string>> = {
  1: 'topics, brokers and replication',
  2: 'replica reassignment, compare-and-set changes to cluster settings, and one-step controller replacement',
  3: 'eligible leader replicas (KIP-966), drains that persist across restarts, and throttled reassignments',
  4: 'the detection of brokers that were restored from an older disk image',
  5: 'elections that skip replicas with failed logs, and unclean elections that an operator requests',
  6: 'users, ACLs, quotas and tokens, which secured mode needs',
  7: 'consumer groups that remember which topics and partitions were created after they subscribed',
  8: "[Kafka's protocol](docs/using/kafka.md), with classic groups and transactions that keep one epoch",
  9: 'the [journal](packages/log/README.md#the-journal), in which a broker syncs the small writes of all partitions together',
  10: 'continuous [backup](docs/operating/backup.md), and restoring from it',
  11: '[job queues](docs/using/queues.md)',
  12: '[topic schemas](docs/using/schemas.md) and [conditional appends](docs/using/tables.md)',
  13: listOf(
    '`LogAppendTime`',
    '`max.compaction.lag.ms`',
    "[Kafka's other topic settings](docs/reference/topic-settings.md#settings-from-kafka)",
    '`group.protocol=consumer`',
    'negative committed offsets',
  ),
  14: '[backups](docs/operating/backup.md) with names and origins, restores that only read, and `backup.restore-on-start`',
  15: 'the [demotion of slow brokers](docs/operating/runbooks.md#a-broker-is-slow)',
  16: 'ACLs and token scopes that [name partitions](docs/reference/permissions.md#partitions), and loads into one partition',
  17: listOf(
    'rate limits, schedules, results, postponing and the cancellation of any job in [queues](docs/using/queues.md)',
    'draft-04 and draft-06 schemas',
    '`schema.compatibility`',
    'the [expiry of each key](docs/operating/upgrades.md#expiry-in-existing-topics) in new topics',
  ),
  18: 'the [replication of many partitions in one message](packages/rpc/README.md#replication), which speeds up small keyed writes',
  19: '[tiered storage](docs/operating/tiered-storage.md)',
  20: listOf(
    '`Pull` in consumer groups',
    'tokens for end users',
    "ACLs for [certificate subjects](docs/reference/permissions.md#certificate-subjects) and [Kafka's operations](docs/reference/permissions.md#operations-from-kafka)",
    '`retention.granularity`',
    '[more producers per partition](docs/reference/protocol.md#what-a-partition-remembers)',
    '[restores that open tiered topics early](docs/operating/tiered-storage.md#restore) and whose outcome survives a failover',
    '[priorities and other options of jobs](docs/operating/upgrades.md#queues)',
  ),
  21: listOf(
    'tokens whose keys come from a table (`keysFrom`)',
    'revoking the tokens of a subject',
    '[erasing records](docs/reference/topics.md#erasing)',
    '[more options of jobs](docs/operating/upgrades.md#queues)',
    'queues that [keep parked jobs on disk](docs/reference/queues.md#limits)',
    'imports from Kafka',
    'restore points that [follow a corrected clock](services/broker/src/shell/backup/README.md#wrong-clocks)',
    'keeping the previous password during a rotation',
    'the hosts of group members',
    "Pull's `extend` and combined heartbeats",
  ),
  22: listOf(
    '[inviting servers](docs/operating/deployment.md#from-one-server-to-three)',
    "[erasing a user's data](docs/using/erasing.md)",
    'a [deadline](docs/operating/backup.md#erased-records-and-deleted-rows) by which erased records, old rows and finished jobs leave the disks and the backup',
    "a queue's [`order`](docs/using/queues.md#order)",
    "Publish's [`intended_time`](docs/reference/queues.md#jobs-for-the-same-time)",
    'queues that [store only what has changed and keep results on disk](docs/operating/upgrades.md#queues)',
    'imports that are compacted while they follow Kafka',
    '[late records](docs/using/coming-from-kafka.md#late-records) for imports that finish at this level',
    '[SCRAM-SHA-512](docs/using/kafka.md#security) for passwords that are set from then on',
  ),
  23: listOf(
    'idempotency keys in a transaction',
    '[records that name their transaction](docs/reference/protocol.md#naming-the-transaction-in-the-records)',
    'invitations that end with their creator or the CA',
    'removing deleted records from [the segments that stay](docs/operating/upgrades.md#erased-data)',
    "a queue's [stream topic](docs/reference/queues.md#stream-a-jobs-output)",
    '[`backup.enable`](docs/operating/backup.md#leave-a-topic-out)',
    'keeping old job IDs on disk',
  ),
  24: listOf(
    '[records of up to 15 MiB or with up to 100,000 headers](docs/reference/topics.md#large-records)',
    'group IDs and transactional IDs of up to 1,024 bytes',
  ),
  25: listOf('more replicas for early topics when separate brokers are added'),
};

/** The items are separated by semicolons, because some of them contain commas. */
function listOf(...items: readonly string[]): string {
  return items.join('; ');
}
