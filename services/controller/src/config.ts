/**
 * The controller's settings, with their types, ranges and defaults. `main.ts` loads them once; tests parse their own.
 */
import {
  controllerSecuritySettings,
  listenAddress,
  logSettings,
  memorySettings,
  schemaSettings,
  setting,
} from '@fleetmq/shared/node';
import { tracingSettings } from '@fleetmq/telemetry';
import { z } from 'zod';

const { count, duration, rate, size } = setting;

export const controllerSchema = z.strictObject({
  node: z.strictObject({
    id: setting.nodeId.describe(
      "The controller's ID, which is bound to its data directory. It must appear in `quorum.peers`.",
    ),
  }),
  data: z.strictObject({
    folder: z.string().min(1).default('./data/controller').describe('Data directory.'),
    'confirm-migration': z
      .boolean()
      .default(false)
      .describe(
        "Allows the [migration of an old release's data](docs/operating/upgrades.md#the-migration) to activate " +
          'ignored ACLs, and to delete removed records by a deadline. One start is enough.',
      ),
  }),
  security: controllerSecuritySettings,
  listen: z.strictObject({ internal: listenAddress(7621, 'internal'), ops: listenAddress(7629, 'ops') }),
  quorum: z.strictObject({
    peers: setting.addresses.describe(
      'The initial voters, including this one, as a list of `id@host:port`. Use the same list on each. After the ' +
        'first membership change, the replicated membership replaces this list. With `quorum.join`, it lists the ' +
        'members of the quorum to join.',
    ),
    join: z
      .boolean()
      .default(false)
      .describe('With an empty data directory, waits to be added to an existing quorum. Later starts ignore it.'),
    recover: z
      .boolean()
      .default(false)
      .describe(
        '[Makes this the only controller](docs/operating/runbooks.md#most-controllers-are-lost), then exits. Use it ' +
          'when most of the others are permanently lost.',
      ),
  }),
  raft: z.strictObject({
    'election-timeout-ms': duration({ default: '1s', min: '50ms', max: '1min' }).describe(
      'A follower starts an election after one to two timeouts, chosen at random, without a message from a leader, ' +
        "or sooner if the leader's address refuses connections.",
    ),
    'heartbeat-ms': duration({ default: '100ms', min: '5ms', max: '10s' }).describe(
      "The leader's heartbeat interval, at most half the election timeout.",
    ),
    'snapshot-entries': count({ default: 10_000, min: 10, max: 10_000_000 }).describe(
      'Log entries between metadata snapshots. A log that outgrows both 64 MiB and the last snapshot also triggers ' +
        'one.',
    ),
    // Startup reads each file at once, including the write that overshot this size.
    'segment-bytes': size({ default: '16 MiB', min: '4 KiB', max: '128 MiB' }).describe(
      'Size at which a Raft log file is rolled.',
    ),
    'snapshot-bytes-per-second': rate({ default: '64 MiB', min: '64 KiB', max: '1 TiB' }).describe(
      'Snapshot transfer rate to each peer.',
    ),
    // Startup reads it at once, and one disk read is limited to 256 MiB.
    'snapshot-bytes-max': size({ default: '240 MiB', min: '1 MiB', max: '240 MiB' }).describe(
      'Largest snapshot accepted from a leader.',
    ),
  }),
  broker: z.strictObject({
    'session-timeout-ms': duration({ default: '3s', min: '100ms', max: '10min' }).describe(
      'A broker that is silent this long is fenced, and its partitions fail over. If its connections have closed, it ' +
        'is fenced sooner: after 22% of this time or 1.3 heartbeat intervals, whichever is longer. With ' +
        '`cluster.address`, the default is 2.5 s unless `broker.heartbeat-ms` is set. A single node does not fence ' +
        'its own broker.',
    ),
    'heartbeat-ms': duration({ default: '500ms', min: '10ms', max: '1min' }).describe(
      'The heartbeat interval that brokers are told to use, at most half of `broker.session-timeout-ms`.',
    ),
    'slow-ms': duration({ default: '100ms', min: 0, max: '1min' }).describe(
      'A broker is [demoted](docs/operating/runbooks.md#a-broker-is-slow) if its disk or network takes this long, ' +
        "and five times as long as its peers'. 0 turns demotion off.",
    ),
  }),
  balance: z.strictObject({
    'interval-ms': duration({ default: '5min', min: 0, max: '24h' }).describe(
      'How often leadership returns to preferred replicas that are in sync. With 0, only an operator triggers it.',
    ),
    'imbalance-percent': count({ default: 10, min: 0, max: 100 }).describe(
      'A broker gets its preferred partitions back only once it has lost more than this percentage of them to other ' +
        'leaders.',
    ),
    'bytes-per-second': rate({ default: '32 MiB', min: '1 KiB', max: '1 TiB' }).describe(
      'The rate at which each broker copies replicas when brokers are added, or servers leave. While writes outrun a copy, its ' +
        'rate doubles every 20 s, up to 16 times this value.',
    ),
  }),
  schemas: schemaSettings,
  limits: z.strictObject({
    'partitions-per-topic': count({ default: 10_000, min: 1, max: 100_000 }).describe(
      'The most partitions of one topic.',
    ),
    partitions: count({ default: 200_000, min: 1, max: 2_000_000 }).describe(
      'The most partitions across all topics. Internal topics do not count, so a full cluster can still start ' +
        'groups, transactions and queues.',
    ),
    topics: count({ default: 20_000, min: 1, max: 1_000_000 }).describe(
      'The most topics. Internal topics do not count.',
    ),
    proposals: count({ default: 1_000, min: 1, max: 100_000 }).describe(
      'Metadata changes waiting for the quorum, counted separately for brokers and for other callers.',
    ),
    watches: count({ default: 1_000, min: 1, max: 100_000 }).describe('Open metadata watches.'),
    'watch-history-events': count({ default: 100_000, min: 100, max: 10_000_000 }).describe(
      'Events kept for watchers that reconnect. Older watchers receive a snapshot.',
    ),
    'disk-reserve-bytes': size({ default: '64 MiB', min: 0 }).describe(
      'Free space below which ordinary changes, such as creating topics or partitions, fail with `DISK_FULL`, so ' +
        'that elections and failover keep working.',
    ),
  }),
  memory: memorySettings,
  tracing: tracingSettings,
  log: logSettings,
});

export type ControllerConfig = z.output<typeof controllerSchema>;
