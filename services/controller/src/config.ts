/**
 * The controller's settings, with their types, ranges and defaults. `main.ts` loads them once; tests parse their own.
 */
import { controllerSecuritySettings, listenAddress, logLevels, setting } from '@fleetmq/shared/node';
import { memorySettings } from '@fleetmq/shared/runtime/internal';
import { tracingSettings } from '@fleetmq/telemetry';
import { z } from 'zod';

const { count, duration, rate, size } = setting;

export const controllerSchema = z.strictObject({
  node: z.strictObject({
    /** Must appear in `quorum.peers`. */
    id: setting.nodeId,
  }),
  data: z.strictObject({
    folder: z.string().min(1).default('./data/controller'),
  }),
  security: controllerSecuritySettings,
  listen: z.strictObject({ internal: listenAddress(7621), ops: listenAddress(7629) }),
  quorum: z.strictObject({
    /**
     * The initial voters, including this one, each as `id@host:port`. After the first membership change, the replicated
     * membership replaces this list. With `quorum.join`, it lists the members of the quorum to join.
     */
    peers: setting.addresses,
    /** With an empty data directory, waits to be added to an existing quorum. Later starts ignore it. */
    join: z.boolean().default(false),
    /** Makes this the only controller and exits. For use when most of the others are permanently lost. */
    recover: z.boolean().default(false),
  }),
  raft: z.strictObject({
    /** A follower starts an election after one to two timeouts, chosen at random, without a message from a leader. */
    'election-timeout-ms': duration({ default: '1s', min: '50ms', max: '1min' }),
    /** The leader's heartbeat interval, at most half the election timeout. */
    'heartbeat-ms': duration({ default: '100ms', min: '5ms', max: '10s' }),
    /** Log entries between metadata snapshots. */
    'snapshot-entries': count({ default: 10_000, min: 10, max: 10_000_000 }),
    /**
     * Size at which a log file is rolled. Startup reads each file at once, including the write that overshot this size.
     */
    'segment-bytes': size({ default: '16 MiB', min: '4 KiB', max: '128 MiB' }),
    /** Snapshot transfer rate to each peer. */
    'snapshot-bytes-per-second': rate({ default: '64 MiB', min: '64 KiB', max: '1 TiB' }),
    /** Largest snapshot accepted from a leader. Startup reads it at once, and one disk read is limited to 256 MiB. */
    'snapshot-bytes-max': size({ default: '240 MiB', min: '1 MiB', max: '240 MiB' }),
  }),
  broker: z.strictObject({
    /** A broker that sends no heartbeat for this long is fenced. */
    'session-timeout-ms': duration({ default: '3s', min: '100ms', max: '10min' }),
    /** The heartbeat interval that brokers are told to use. */
    'heartbeat-ms': duration({ default: '500ms', min: '10ms', max: '1min' }),
    /** A broker is demoted if its disk or network takes this long, and five times as long as its peers'. 0 turns that off. */
    'slow-ms': duration({ default: '100ms', min: 0, max: '1min' }),
  }),
  balance: z.strictObject({
    /** How often leadership returns to preferred replicas that are in sync. With 0, only an operator triggers it. */
    'interval-ms': duration({ default: '5min', min: 0, max: '24h' }),
    /** A broker is rebalanced only if it is missing more than this share of its preferred partitions. */
    'imbalance-percent': count({ default: 10, min: 0, max: 100 }),
    /** The rate at which each server copies replicas when servers join or leave. It rises while writes outrun it. */
    'bytes-per-second': rate({ default: '32 MiB', min: '1 KiB', max: '1 TiB' }),
  }),
  schemas: z
    .strictObject({
      /** Heap size of the process that checks schemas. */
      'heap-bytes': size({ default: '512 MiB', shrinksTo: '64 MiB', fullFrom: '768 MiB', min: '64 MiB', max: '4 GiB' }),
    })
    .prefault({}),
  limits: z.strictObject({
    'partitions-per-topic': count({ default: 10_000, min: 1, max: 100_000 }),
    /** Partitions across all topics. Internal topics count toward neither this limit nor the next. */
    partitions: count({ default: 200_000, min: 1, max: 2_000_000 }),
    topics: count({ default: 20_000, min: 1, max: 1_000_000 }),
    /** Metadata changes waiting for the quorum. */
    proposals: count({ default: 1_000, min: 1, max: 100_000 }),
    /** Open metadata watches. */
    watches: count({ default: 1_000, min: 1, max: 100_000 }),
    /** Events kept for watchers that reconnect. */
    'watch-history-events': count({ default: 100_000, min: 100, max: 10_000_000 }),
    /** Below this much free space, ordinary changes are rejected so that elections and failover keep working. */
    'disk-reserve-bytes': size({ default: '64 MiB', min: 0 }),
  }),
  memory: memorySettings,
  tracing: tracingSettings,
  log: z.strictObject({
    level: z.enum(logLevels).default('info'),
  }),
});

export type ControllerConfig = z.output<typeof controllerSchema>;
