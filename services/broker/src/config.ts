/**
 * The broker's settings, with their types, ranges and defaults. `main.ts` loads them once; tests parse their own.
 *
 * Besides Node's own memory (about 90 MB), a broker holds at most its write buffer (`pending-bytes`), unread responses
 * (`answer-bytes`), up to 33 responses that are being read or decompressed, one link window of replicated data per
 * leader, and the HTTP/2 buffers of each connection. docs/operating/deployment.md gives the totals.
 */
import { listenerSettings } from '@fleetmq/rpc';
import { listenAddress, logLevels, securitySettings, setting } from '@fleetmq/shared/node';
import { memorySettings } from '@fleetmq/shared/runtime/internal';
import { tracingSettings } from '@fleetmq/telemetry';
import { z } from 'zod';

const { count, duration, rate, size } = setting;

/** A write buffer must hold the log's largest frame. */
const frameSizeMax = '16 MiB';

/** The address that others connect to. The host and the port default to those of the listener. */
const advertised = z.strictObject({ host: setting.host.optional(), port: setting.port.optional() });

export const brokerSchema = z.strictObject({
  node: z.strictObject({
    id: setting.nodeId,
    /** Failure domain. A partition's replicas are spread across racks. */
    rack: z.string().max(256).default(''),
  }),
  data: z.strictObject({
    folder: z.string().min(1).default('./data/broker'),
  }),
  security: securitySettings,
  listen: z.strictObject({ client: listenAddress(7610), internal: listenAddress(7611), ops: listenAddress(7619) }),
  advertise: z.strictObject({ client: advertised, internal: advertised }),
  /** The controllers' internal listeners, each as `host:port`. */
  controllers: setting.addresses,
  broker: z.strictObject({
    /** Heartbeat interval until the controllers send their own. */
    'heartbeat-ms': duration({ default: '500ms', min: '10ms', max: '1min' }),
    /** How long shutdown waits for leadership transfers. */
    'drain-ms': duration({ default: '10s', min: 0, max: '10min' }),
    /** Retention check interval. */
    'retention-check-ms': duration({ default: '30s', min: '100ms', max: '1h' }),
    /** Rate of the background scan for corruption. 0 disables it. */
    'scrub-bytes-per-second': rate({ default: '4 MiB', min: 0, max: '1 GiB' }),
    /** Minimum interval between scans of the same log. */
    'scrub-round-ms': duration({ default: '24h', min: '1s', max: 2 ** 31 - 1 }),
    /** How often the logs of compacted topics are checked. */
    'compaction-check-ms': duration({ default: '15s', min: '100ms', max: '1h' }),
    /** Limits compaction's reads, and thereby its writes. 0 disables compaction. */
    'compaction-bytes-per-second': rate({ default: '16 MiB', min: 0, max: '1 GiB' }),
    /** The most memory for compaction's key map, which takes it as needed. A log with more keys needs several passes. */
    'compaction-key-bytes': size({ default: '128 MiB', shrinksTo: '16 MiB', min: '16 MiB', max: '1 GiB' }),
    /** How often high watermarks are saved. */
    'watermark-checkpoint-ms': duration({ default: '5s', min: '100ms', max: '10min' }),
  }),
  produce: z
    .strictObject({
      /** The level of a write whose `acks` is unset. Protobuf cannot tell that from ACK_NONE, so this applies to both. */
      'unset-acks': z.enum(['none', 'all']).default('none'),
    })
    .prefault({}),
  journal: z
    .strictObject({
      /** Appends up to this size are synced in the journal, together with those of other partitions. 0 disables it. */
      'write-bytes': size({ default: '64 KiB', min: 0, max: '256 KiB' }),
      /** The journal is written back to the segments after this many bytes. */
      'checkpoint-bytes': size({
        default: '8 MiB',
        shrinksTo: '2 MiB',
        fullFrom: '512 MiB',
        min: '4 KiB',
        max: '16 MiB',
      }),
      /** It is also written back this long after a write. */
      'checkpoint-ms': duration({ default: '5s', min: '10ms', max: '10min' }),
    })
    .prefault({}),
  backup: z
    .strictObject({
      /** Turns on continuous backup to `s3://bucket/prefix` or `file:///path`. It must be the same on all brokers. */
      url: z.string().min(1).optional(),
      /** A second store to restore from, to which nothing is written. */
      'restore-url': z.string().min(1).optional(),
      /** Names the cluster's history in the store. A cluster that replaces another has the same name. */
      name: z
        .string()
        .regex(/^[a-z0-9][a-z0-9_-]{0,62}$/, 'use up to 63 lowercase letters, digits, - and _')
        .optional(),
      /** Makes `fleetmq server` restore its history onto an empty disk, and take over from any server that runs it. */
      'restore-on-start': z.boolean().default(false),
      /** Lets such a server start a new history if the store has none. */
      'start-empty': z.boolean().default(false),
      /** Such a server refuses writes once it has not reached the store for this long. 0 is three intervals, from 5 to 30 s. */
      'lease-ms': duration({ default: 0, min: 0, max: '1h' }),
      /** How long a controlled shutdown waits for the last upload. */
      'shutdown-ms': duration({ default: '20s', min: '1s', max: '1h' }),
      /** How often newly committed records are uploaded. */
      'interval-ms': duration({ default: '10s', min: '100ms', max: '1h' }),
      /** How long deleted records and topics, and earlier points in time, can be restored. */
      'retention-ms': duration({ default: '7d', min: '1s' }),
      /** Erased data may stay in the store for this long, so that its objects are rewritten less often. 0 rewrites them daily. */
      'erasure-deadline-ms': duration({ default: 0, min: 0, max: '365d' }),
      /** A partition's records are gathered into objects of this size. */
      'chunk-bytes': size({ default: '16 MiB', shrinksTo: '2 MiB', min: '4 KiB', max: '64 MiB' }),
      /** They are also gathered once they are this old. */
      'chunk-ms': duration({ default: '1h', min: '1s', max: '24h' }),
      s3: z
        .strictObject({
          /** The URL of an S3-compatible store. By default, the AWS SDK chooses it. */
          endpoint: z.url({ protocol: /^https?$/ }).optional(),
          /** By default, the AWS SDK's usual sources decide, and otherwise it is `us-east-1`. */
          region: z.string().min(1).optional(),
          /** States that the bucket of `backup.url` has never been versioned. Evidence from the store takes precedence. */
          'never-versioned': z.boolean().default(false),
        })
        .prefault({}),
    })
    .prefault({}),
  replica: z.strictObject({
    /** A follower that has not caught up for this long leaves the ISR. */
    'lag-time-max-ms': duration({ default: '5s', min: '100ms', max: '10min' }),
    /** A leader probes a follower that has been silent for this long. */
    'heartbeat-ms': duration({ default: '1s', min: '10ms', max: '1min' }),
    /** Without a response in this time, the leader reopens the stream and the follower is no longer caught up. */
    'heartbeat-timeout-ms': duration({ default: '2s', min: '10ms', max: '1min' }),
    /** Unacknowledged batch bytes per partition and follower. */
    'window-bytes': size({ default: '4 MiB', min: '64 KiB', max: '64 MiB' }),
    /** Total rate to out-of-sync followers; 0 is unlimited. They never catch up if the write rate is higher. */
    'catch-up-bytes-per-second': rate({ default: 0, min: 0 }),
    /** Unacknowledged batch bytes per in-sync follower broker. One that is catching up gets 1/32 of this. */
    'link-window-bytes': size({ default: '16 MiB', min: '64 KiB', max: '256 MiB' }),
  }),
  groups: z.strictObject({
    /** Partitions of `__groups`, fixed when it is created. At most this many brokers coordinate groups. */
    partitions: count({ default: 16, min: 1, max: 1_000 }),
    /** Replicas of `__groups`, capped at the number of brokers. */
    'replication-factor': count({ default: 3, min: 1, max: 16 }),
    /** A member that is silent for this long is removed. */
    'session-timeout-ms': duration({ default: '45s', min: '1s', max: '1h' }),
    /**
     * A member or queue worker whose connection was dropped is presumed dead after this much silence. 0 turns that off.
     * Default: 5 s, but off for members if `session-timeout-ms` has been changed.
     */
    'disconnect-grace-ms': duration({ default: '5s', min: 0, max: '1h' }).unwrap().optional(),
    /** Members' heartbeat interval. During a rebalance they use a fifth of it. */
    'heartbeat-ms': duration({ default: '1s', min: '50ms', max: '1min' }),
    /**
     * The heartbeat interval of Kafka clients with `group.protocol=consumer`, at most a third of the session timeout.
     * Default: 5 s, as in Kafka, unless `heartbeat-ms` has been changed.
     */
    'consumer-heartbeat-ms': duration({ default: '5s', min: '50ms', max: '1min' }).unwrap().optional(),
    /** The longest that a member may take to revoke a partition. */
    'rebalance-timeout-max-ms': duration({ default: '10min', min: '1s', max: '1h' }),
    /** Groups per partition of `__groups`. */
    'per-partition': count({ default: 10_000, min: 1, max: 1_000_000 }),
    /** Members per group. */
    members: count({ default: 1_000, min: 1, max: 10_000 }),
    /** Committed offsets per group. */
    offsets: count({ default: 100_000, min: 1, max: 1_000_000 }),
    /** Memory for offsets and their metadata, per partition of `__groups`. */
    'offset-bytes': size({ default: '64 MiB', min: '1 MiB' }),
    /** An offset is removed once it is this old and no member has needed it for as long. */
    'offsets-retention-ms': duration({ default: '7d', min: '1min' }),
  }),
  transactions: z.strictObject({
    /** Partitions of `__transactions`, fixed when it is created. At most this many brokers coordinate transactions. */
    partitions: count({ default: 16, min: 1, max: 1_000 }),
    /** Replicas of `__transactions`, capped at the number of brokers. */
    'replication-factor': count({ default: 3, min: 1, max: 16 }),
    /** The longest timeout that a producer can request. A transaction that exceeds its timeout is aborted. */
    'timeout-max-ms': duration({ default: '15min', min: '1s', max: '24h' }),
    /** Transactional IDs per partition of `__transactions`. */
    'per-partition': count({ default: 10_000, min: 1, max: 1_000_000 }),
    /** How long an unused transactional ID is kept. */
    'idle-max-ms': duration({ default: '7d', min: '1min', max: '365d' }),
  }),
  queues: z
    .strictObject({
      /** Heap for the jobs of one queue. It must fit in Node's heap, which is half of a memory limit. */
      'memory-bytes': size({ default: '720 MiB', shrinksTo: '24 MiB', fullFrom: '1536 MiB', min: '1 MiB' }),
    })
    .prefault({}),
  schemas: z
    .strictObject({
      /** Heap size of the process that checks records. */
      'heap-bytes': size({ default: '512 MiB', shrinksTo: '64 MiB', fullFrom: '768 MiB', min: '64 MiB', max: '4 GiB' }),
    })
    .prefault({}),
  limits: z.strictObject({
    /** Replicas on this broker, besides those of internal topics. */
    partitions: count({ default: 10_000, min: 1, max: 100_000 }),
    /** Sealed segments that are kept open. Each log that has been written to holds one more open file. */
    'open-segments': count({ default: 2_000, min: 16, max: 1_000_000 }),
    /** Cache of the newest records of the partitions led here. With 0, every read goes to the disk. */
    'tail-bytes': size({ default: '16 MiB', shrinksTo: '2 MiB', min: 0, max: '4 GiB' }),
    /** Write buffer of all logs. When it is full, produce requests fail with LIMIT_EXCEEDED. */
    'pending-bytes': size({
      default: '64 MiB',
      shrinksTo: frameSizeMax,
      holds: 'limits.pending-bytes-per-log',
      min: frameSizeMax,
      max: '4 GiB',
    }),
    /** Free disk space below which produce requests fail with DISK_FULL. 0 disables the check. */
    'disk-headroom-bytes': size({ default: '8 MiB', min: 0 }),
    /** Write buffer of one log. */
    'pending-bytes-per-log': size({ default: '32 MiB', shrinksTo: frameSizeMax, min: frameSizeMax, max: '1 GiB' }),
    /** The most that crash recovery scans to find the end of one log. */
    'recovery-bytes-per-log': size({ default: '32 MiB', min: '4 KiB', max: '1 GiB' }),
    /** Fetches queued for decompression on behalf of consumers that lack the codec. More fail with LIMIT_EXCEEDED. */
    'inflations-waiting': count({ default: 16, min: 1, max: 1_000 }),
    /** Message buffers kept for reuse. The rest are left to the garbage collector. */
    'idle-buffer-bytes': size({ default: '32 MiB', shrinksTo: '4 MiB', min: 0, max: '1 GiB' }),
    /** Produce requests waiting for acknowledgments, per partition and ack level. */
    'ack-waiters': count({ default: 10_000, min: 1, max: 1_000_000 }),
    /** Open subscriptions. A secured cluster reserves as many again for backends. */
    subscriptions: count({ default: 20_000, shrinksTo: 10_000, min: 1, max: 1_000_000 }),
    /** Fetches waiting for new records, per partition. A secured cluster reserves as many again for backends. */
    'parked-readers': count({ default: 20_000, shrinksTo: 10_000, min: 1, max: 1_000_000 }),
    /** Requests in flight on one ProduceStream. */
    'stream-requests': count({ default: 1_024, min: 1, max: 100_000 }),
    /** Bytes in flight on one ProduceStream. */
    'stream-bytes': size({ default: '8 MiB', min: '64 KiB', max: '64 MiB' }),
    /** Series of each metric that is labeled by topic or group. */
    'metric-series': count({ default: 2_000, min: 1, max: 100_000 }),
    ...listenerSettings,
  }),
  memory: memorySettings,
  tracing: tracingSettings,
  log: z.strictObject({
    level: z.enum(logLevels).default('info'),
  }),
});

export type BrokerConfig = z.output<typeof brokerSchema>;
