/**
 * The broker's settings, with their types, ranges and defaults. `main.ts` loads them once; tests parse their own.
 *
 * Besides Node's own memory (about 90 MB), a broker holds at most its write buffer (`pending-bytes`), unread responses
 * (`answer-bytes`), up to 33 responses that are being read or decompressed, one link window of replicated data per
 * leader, and the HTTP/2 buffers of each connection. docs/operating/deployment.md gives the totals.
 */
import { listenerSettings } from '@fleetmq/rpc';
import {
  listenAddress,
  logSettings,
  memorySettings,
  schemaSettings,
  securitySettings,
  setting,
} from '@fleetmq/shared/node';
import { tracingSettings } from '@fleetmq/telemetry';
import { z } from 'zod';

const { count, duration, rate, size } = setting;

/** A write buffer must hold the log's largest frame. */
const frameSizeMax = '16 MiB';

const advertised = z.strictObject({
  host: setting.host
    .optional()
    .describe(
      "The host at which others reach this listener. It defaults to the listener's own, and is required when " +
        'listening on 0.0.0.0.',
    ),
  port: setting.port
    .optional()
    .describe("The port at which others reach this listener. It defaults to the listener's own."),
});

export const brokerSchema = z.strictObject({
  node: z.strictObject({
    id: setting.nodeId.describe("The broker's ID, which is bound to its data directory."),
    rack: z.string().max(256).default('').describe("Failure domain. A partition's replicas are spread across racks."),
  }),
  data: z.strictObject({
    folder: z.string().min(1).default('./data/broker').describe('Data directory.'),
  }),
  security: securitySettings,
  listen: z.strictObject({
    client: listenAddress(7610, 'client'),
    internal: listenAddress(7611, 'internal'),
    ops: listenAddress(7619, 'ops'),
  }),
  advertise: z.strictObject({ client: advertised, internal: advertised }),
  controllers: setting.addresses.describe(
    "The controllers' internal listeners, as a list of `host:port` or `id@host:port`.",
  ),
  broker: z.strictObject({
    'heartbeat-ms': duration({ default: '500ms', min: '10ms', max: '1min' }).describe(
      "The broker's heartbeat interval, until the controllers' value overrides it.",
    ),
    'drain-ms': duration({ default: '10s', min: 0, max: '10min' }).describe(
      'How long shutdown waits for leadership transfers.',
    ),
    'retention-check-ms': duration({ default: '30s', min: '100ms', max: '1h' }).describe('Retention check interval.'),
    'stall-warning-ms': duration({ default: '5min', min: '1s', max: '7d' }).describe(
      'How long a job may run without new progress, or a group member leave records uncommitted, before a ' +
        '[condition](docs/reference/conditions.md) names it. Neither is interrupted.',
    ),
    'scrub-bytes-per-second': rate({ default: '4 MiB', min: 0, max: '1 GiB' }).describe(
      'Rate of the background scan for corruption. 0 disables it.',
    ),
    'scrub-round-ms': duration({ default: '24h', min: '1s', max: 2 ** 31 - 1 }).describe(
      'Minimum interval between two scans of the same log for corruption.',
    ),
    'compaction-check-ms': duration({ default: '15s', min: '100ms', max: '1h' }).describe(
      'How often the logs of compacted topics are checked.',
    ),
    'compaction-bytes-per-second': rate({ default: '16 MiB', min: 0, max: '1 GiB' }).describe(
      "Limits compaction's reads, and thereby its writes. 0 disables compaction. A " +
        '[queue](docs/reference/queues.md#disk-space) is cheaper to compact, so only an eighth of its bytes count ' +
        'toward the rate.',
    ),
    'compaction-key-bytes': size({ default: '128 MiB', shrinksTo: '16 MiB', min: '16 MiB', max: '1 GiB' }).describe(
      "The most memory for compaction's key map, which takes it as needed. A log with " +
        '[more keys than fit](docs/reference/topics.md#compaction) needs several passes.',
    ),
    'watermark-checkpoint-ms': duration({ default: '5s', min: '100ms', max: '10min' }).describe(
      'How often high watermarks are saved.',
    ),
  }),
  journal: z
    .strictObject({
      'write-bytes': size({ default: '64 KiB', min: 0, max: '256 KiB' }).describe(
        'Largest write that goes through the journal. While many partitions are being written, the limit falls to as ' +
          'little as 8 KiB. 0 disables the journal.',
      ),
      'checkpoint-bytes': size({
        default: '8 MiB',
        shrinksTo: '2 MiB',
        fullFrom: '512 MiB',
        min: '4 KiB',
        max: '16 MiB',
      }).describe(
        "The journal is written back to the segments after this many bytes. It determines the journal's " +
          '[disk and memory use](docs/operating/deployment.md#memory).',
      ),
      'checkpoint-ms': duration({ default: '5s', min: '10ms', max: '10min' }).describe(
        'The journal is also written back this long after a write.',
      ),
    })
    .prefault({})
    .describe(
      'A broker syncs small appends to all partitions together in its ' +
        '[journal](packages/log/README.md#the-journal).',
    ),
  backup: z
    .strictObject({
      url: z
        .string()
        .min(1)
        .optional()
        .describe('Turns on continuous backup to `s3://bucket/prefix` or `file:///path`.'),
      'restore-url': z
        .string()
        .min(1)
        .optional()
        .describe('A second store to restore from, to which nothing is written.'),
      name: z
        .string()
        .regex(/^[a-z0-9][a-z0-9_-]{0,62}$/, 'use up to 63 lowercase letters, digits, - and _')
        .optional()
        .describe(
          "Names the cluster's [history](docs/operating/backup.md#which-backup-is-restored), in up to 63 lowercase " +
            'letters, digits, `-` and `_`. A cluster that replaces another has the same name. Without it, lists and ' +
            'plans show a host name.',
        ),
      'restore-on-start': z
        .boolean()
        .default(false)
        .describe(
          'Makes a single node [restore its history](docs/operating/backup.md#run-without-a-persistent-disk) onto an ' +
            'empty disk, and take over from any server that runs it.',
        ),
      'start-empty': z
        .boolean()
        .default(false)
        .describe(
          'Lets a node with `backup.restore-on-start` start a new history if the store has no backup for it yet.',
        ),
      'lease-ms': duration({ default: 0, min: 0, max: '1h' }).describe(
        'How long a node with `backup.restore-on-start` accepts writes without reaching the store, and how long its ' +
          'successor waits after a crash. 0 means three times `backup.interval-ms`, but at least 5 s and at most 30 ' +
          's.',
      ),
      'shutdown-ms': duration({ default: '20s', min: '1s', max: '1h' }).describe(
        "How long a controlled shutdown waits for the last upload. Above 30 s, also raise your supervisor's stop " +
          'timeout.',
      ),
      'interval-ms': duration({ default: '10s', min: '100ms', max: '1h' }).describe(
        'How often newly committed records are uploaded.',
      ),
      'retention-ms': duration({ default: '7d', min: '1s' }).describe(
        'How long deleted records and topics, and earlier points in time, can be restored. It also affects when ' +
          '[erased records, deleted rows and finished jobs](docs/operating/backup.md#erased-records-and-deleted-rows) ' +
          'leave the store and the disks.',
      ),
      'erasure-deadline-ms': duration({ default: 0, min: 0, max: '365d' }).describe(
        'How long erased data may stay in the store. A ' +
          '[later deadline](docs/operating/backup.md#choose-the-deadline) saves space, because objects are rewritten ' +
          'less often. With 0, they are rewritten daily, and the data stays for about nine days.',
      ),
      'chunk-bytes': size({ default: '16 MiB', shrinksTo: '2 MiB', min: '4 KiB', max: '64 MiB' }).describe(
        "A partition's records are gathered into one object at this size, or at a topic's lower `segment.bytes`. " +
          'Compaction and queues wait until records are in such an object before they remove them. If retention ' +
          'needs to delete them, the object is written early. For a tiered topic, `segment.bytes` counts as at least ' +
          '512 KiB.',
      ),
      'chunk-ms': duration({ default: '1h', min: '1s', max: '24h' }).describe(
        "A partition's records are also gathered into one object at this age, or at a topic's lower `segment.ms`, " +
          '`retention.ms` or `max.compaction.lag.ms`. An erasable topic uses half of that lag, and a tiered one ' +
          'ignores `segment.ms`.',
      ),
      s3: z
        .strictObject({
          endpoint: z
            .url({ protocol: /^https?$/ })
            .optional()
            .describe(
              'The URL of an S3-compatible store, which is addressed by path. By default, the AWS SDK chooses it.',
            ),
          region: z
            .string()
            .min(1)
            .optional()
            .describe(
              "The bucket's region. By default, the AWS SDK's usual sources decide, and otherwise it is `us-east-1`.",
            ),
          'never-versioned': z
            .boolean()
            .default(false)
            .describe(
              'States that the bucket of `backup.url` has never been versioned. The status of an erasure relies on ' +
                'this only if the store provides ' +
                '[no evidence of its own](docs/operating/backup-stores.md#how-the-status-checks-a-bucket).',
            ),
        })
        .prefault({}),
    })
    .prefault({})
    .describe(
      'These settings must be the same on all brokers. [Backup and restore](docs/operating/backup.md) explains how ' +
        'to use them.',
    ),
  replica: z.strictObject({
    'lag-time-max-ms': duration({ default: '5s', min: '100ms', max: '10min' }).describe(
      'A follower that has not caught up for this long leaves the ISR.',
    ),
    'heartbeat-ms': duration({ default: '1s', min: '10ms', max: '1min' }).describe(
      'A leader probes a follower that has been silent for this long.',
    ),
    'heartbeat-timeout-ms': duration({ default: '2s', min: '10ms', max: '1min' }).describe(
      'Without a response to a probe in this time, the leader reconnects and the follower is no longer caught up.',
    ),
    'window-bytes': size({ default: '4 MiB', min: '64 KiB', max: '64 MiB' }).describe(
      'Unacknowledged batch bytes per partition and follower.',
    ),
    'catch-up-bytes-per-second': rate({ default: 0, min: 0 }).describe(
      'Total rate to out-of-sync followers; 0 is unlimited. They never catch up if the write rate is higher. In-sync ' +
        'followers always have priority.',
    ),
    'link-window-bytes': size({ default: '16 MiB', min: '64 KiB', max: '256 MiB' }).describe(
      'Unacknowledged batch bytes per in-sync follower broker. One that is catching up gets 1/32 of this.',
    ),
  }),
  groups: z.strictObject({
    partitions: count({ default: 16, min: 1, max: 1_000 }).describe(
      'Partitions of `__groups`, fixed when it is created. At most this many brokers coordinate groups.',
    ),
    'replication-factor': count({ default: 3, min: 1, max: 16 }).describe(
      'Replicas of `__groups` when it is created. With fewer brokers it starts with fewer, and gets up to three as they are added.',
    ),
    'session-timeout-ms': duration({ default: '45s', min: '1s', max: '1h' }).describe(
      'A member that is silent for this long is removed. It must be at least three times `groups.heartbeat-ms`.',
    ),
    'disconnect-grace-ms': duration({ default: '5s', min: 0, max: '1h' })
      .unwrap()
      .optional()
      .describe(
        'How long a member or queue worker may be silent after ' +
          '[its connection drops](packages/coordinator/README.md#dead-members-and-workers), which is at least three ' +
          'heartbeats. 0 turns this off. The default is 5 s, but it is off for members if you change ' +
          '`groups.session-timeout-ms`.',
      ),
    'heartbeat-ms': duration({ default: '1s', min: '50ms', max: '1min' }).describe(
      "Members' heartbeat interval. During a rebalance they use a fifth of it.",
    ),
    'consumer-heartbeat-ms': duration({ default: '5s', min: '50ms', max: '1min' })
      .unwrap()
      .optional()
      .describe(
        'The heartbeat interval of Kafka clients with `group.protocol=consumer`, at most a third of the session ' +
          'timeout. A shorter one speeds up rebalances, but librdkafka also uses it as a timeout. The default is 5 ' +
          's, as in Kafka, unless `groups.heartbeat-ms` has been changed.',
      ),
    'rebalance-timeout-max-ms': duration({ default: '10min', min: '1s', max: '1h' }).describe(
      'The longest rebalance timeout that a member can request, which is how long it may take to revoke a partition.',
    ),
    'per-partition': count({ default: 10_000, min: 1, max: 1_000_000 }).describe('Groups per partition of `__groups`.'),
    members: count({ default: 1_000, min: 1, max: 10_000 }).describe('Members per group.'),
    offsets: count({ default: 100_000, min: 1, max: 1_000_000 }).describe('Committed offsets per group.'),
    'offset-bytes': size({ default: '64 MiB', min: '1 MiB' }).describe(
      'Memory for offsets and their metadata, per partition of `__groups`. An offset takes about 350 bytes, plus 2 ' +
        'per metadata character. When it is full, existing offsets can still advance.',
    ),
    'offsets-retention-ms': duration({ default: '7d', min: '1min' }).describe(
      "How long an offset that no member needs is kept, in addition to its topic's `retention.ms` and `segment.ms`. See [managing groups](docs/using/consuming.md#managing-groups).",
    ),
  }),
  transactions: z.strictObject({
    partitions: count({ default: 16, min: 1, max: 1_000 }).describe(
      'Partitions of `__transactions`, fixed when it is created. At most this many brokers coordinate transactions.',
    ),
    'replication-factor': count({ default: 3, min: 1, max: 16 }).describe(
      'Like `groups.replication-factor`, for `__transactions`.',
    ),
    'timeout-max-ms': duration({ default: '15min', min: '1s', max: '24h' }).describe(
      'The longest timeout that a producer can request. A transaction that exceeds its timeout is aborted.',
    ),
    'per-partition': count({ default: 10_000, min: 1, max: 1_000_000 }).describe(
      'Transactional IDs per partition of `__transactions`. A further one evicts an old idle ID.',
    ),
    'idle-max-ms': duration({ default: '7d', min: '1min', max: '365d' }).describe(
      'How long an unused transactional ID is kept.',
    ),
  }),
  queues: z
    .strictObject({
      'memory-bytes': size({ default: '720 MiB', shrinksTo: '24 MiB', fullFrom: '1536 MiB', min: '1 MiB' }).describe(
        "Heap for the jobs of one queue. It must fit in Node's heap, which is half of a memory limit. All queues " +
          "share the process's [budget](docs/operating/deployment.md#the-memory-budget), and move jobs to disk when " +
          'it fills up. A job counts as 192 bytes plus its error and stack trace, and an ID as 80 bytes plus 1.5 per ' +
          'character. Once jobs take a quarter of this setting, ' +
          "[jobs are kept on disk](docs/reference/queues.md#limits). The index of unread jobs' IDs can take an " +
          'eighth. Results are on disk, and last for `keepResultsMs`.',
      ),
    })
    .prefault({}),
  schemas: schemaSettings,
  limits: z
    .strictObject({
      partitions: count({ default: 10_000, min: 1, max: 100_000 }).describe(
        'Replicas on this broker, besides those of internal topics. New replicas go to brokers below their limit, ' +
          'and a topic or reassignment that would exceed one is refused. If you lower it, the existing partitions ' +
          'stay up.',
      ),
      'open-segments': count({ default: 2_000, min: 16, max: 1_000_000 }).describe(
        'Sealed segments that are kept open. Each holds a file descriptor and up to 200 KB of index per 256 MiB. ' +
          'Each log that has been written to holds one more open file.',
      ),
      'tail-bytes': size({ default: '16 MiB', shrinksTo: '2 MiB', min: 0, max: '4 GiB' }).describe(
        'Cache of the newest records of the partitions led here. With 0, every read goes to the disk.',
      ),
      'pending-bytes': size({
        default: '64 MiB',
        shrinksTo: frameSizeMax,
        holds: 'limits.pending-bytes-per-log',
        min: frameSizeMax,
        max: '4 GiB',
      }).describe('Write buffer of all partitions together.'),
      'disk-headroom-bytes': size({ default: '8 MiB', min: 0 }).describe(
        'Free disk space below which writes fail with `DISK_FULL`. Imports ' +
          '[pause earlier](docs/using/coming-from-kafka.md#disk-space). 0 disables the check.',
      ),
      'pending-bytes-per-log': size({
        default: '32 MiB',
        shrinksTo: frameSizeMax,
        min: frameSizeMax,
        max: '1 GiB',
      }).describe('Write buffer of one partition, at most `limits.pending-bytes`.'),
      'recovery-bytes-per-log': size({ default: '32 MiB', min: '4 KiB', max: '1 GiB' }).describe(
        'Bytes between checkpoints, and so the most that crash recovery scans to find the end of one log.',
      ),
      'inflations-waiting': count({ default: 16, min: 1, max: 1_000 }).describe(
        'Fetches queued for decompression on behalf of consumers that lack the codec.',
      ),
      'idle-buffer-bytes': size({ default: '32 MiB', shrinksTo: '4 MiB', min: 0, max: '1 GiB' }).describe(
        'Message buffers kept for reuse. The rest are left to the garbage collector.',
      ),
      'ack-waiters': count({ default: 10_000, min: 1, max: 1_000_000 }).describe(
        'Produce requests waiting for acknowledgments, per partition and ack level.',
      ),
      subscriptions: count({ default: 20_000, shrinksTo: 10_000, min: 1, max: 1_000_000 }).describe(
        'Open subscriptions. Those that share a stream at a gateway count as one.',
      ),
      'parked-readers': count({ default: 20_000, shrinksTo: 10_000, min: 1, max: 1_000_000 }).describe(
        'Fetches waiting for new records, per partition.',
      ),
      'stream-requests': count({ default: 1_024, min: 1, max: 100_000 }).describe(
        'Unanswered requests on one `ProduceStream` before backpressure applies.',
      ),
      'stream-bytes': size({ default: '8 MiB', min: '64 KiB', max: '64 MiB' }).describe(
        'Unanswered bytes on one `ProduceStream` before backpressure applies.',
      ),
      'metric-series': count({ default: 2_000, min: 1, max: 100_000 }).describe(
        '[Series](docs/operating/monitoring.md#label-limits) of each metric that is labeled by topic or group.',
      ),
      ...listenerSettings,
    })
    .describe(
      'A request that would exceed a limit fails with `LIMIT_EXCEEDED`, unless its description says otherwise. A ' +
        'secured cluster has a [reserve for backends](docs/operating/configuration.md#the-reserve-for-backends) ' +
        'above some limits.',
    ),
  memory: memorySettings,
  tracing: tracingSettings,
  log: logSettings,
});

export type BrokerConfig = z.output<typeof brokerSchema>;
