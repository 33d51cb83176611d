/**
 * Derives a whole cluster from a seed: its size, topics, producers and consumers, and which faults occur and how often.
 * The controllers' parameters are drawn as in their own scenario. Each seed disables most kinds of fault (swarm
 * testing).
 */
import { type Random, seededRandom } from '@fleetmq/shared';
import { type ControllersSeed, calmNetwork, controllersSeed } from '../seed.ts';

export const fleetFaultKinds = [
  'kill',
  'power-loss',
  'power-loss-of-two',
  'power-loss-of-all',
  'controlled-stop',
  'pause',
  'pause-leader',
  'isolate',
  'isolate-leader',
  'cut-from-controllers',
  'cut-pair',
  'one-way',
  'split',
  'slow-disk',
  'failing-disk',
  'full-disk',
  'unreadable-disk',
  'wiped-disk',
  'bit-rot',
  'misdirected-write',
  'clock-jump',
  'transfer',
  'reassign',
  'delete-records',
  'controller-kill',
  'controller-power-loss',
  'controller-pause',
  'controller-isolate',
  'gateway-kill',
  'client-cut',
] as const;

export type FleetFaultKind = (typeof fleetFaultKinds)[number];

/** The changes that operators make to a running cluster. */
export const changeKinds = [
  'min-insync-replicas',
  'cleanup',
  'partitions',
  'replication-factor',
  'coordinator-logs',
  'drain',
  'unregister',
] as const;

export type ChangeKind = (typeof changeKinds)[number];

/** What happens to old records: nothing, retention by size or by age, or compaction. */
export type Cleanup = 'none' | 'bytes' | 'age' | 'compact';

export type SimAcks = 'leader' | 'majority' | 'all';

export interface FleetSeed extends ControllersSeed {
  readonly fleetFaults: readonly FleetFaultKind[];
  readonly partitions: number;
  readonly replicationFactor: number;
  readonly minInsyncReplicas: number;
  readonly logSegmentBytes: number;
  readonly cleanup: Cleanup;
  readonly retentionBytes: number;
  readonly retentionMs: number;
  /** The number of distinct keys per partition, if the topic is compacted. */
  readonly keys: number;
  /** How long a compacted topic retains tombstones. */
  readonly tombstonesMs: number;
  /** One entry per producer. */
  readonly producers: readonly {
    readonly acks: SimAcks;
    readonly viaGateway: boolean;
    readonly compression: 'none' | 'lz4';
  }[];
  readonly consumers: readonly { readonly viaGateway: boolean }[];
  /** Mean time between two bursts of one producer. */
  readonly sendEveryMs: number;
  /** The maximum number of records in a burst. */
  readonly burstMax: number;
  /** Mean time until a consumer restarts. */
  readonly consumerLastsMs: number;
  readonly lagTimeMaxMs: number;
  /** Brokers measure their free space, and report a full disk before a write fails. */
  readonly keepsHeadroom?: boolean;
  /** The maximum bytes in flight in one direction of a stream. */
  readonly streamBytes: number;
  /** Whether log writes are durable on completion, as on Linux. Otherwise a sync follows them. */
  readonly durableWrites: boolean;
  /** Whether brokers check that their files are still there. Default false. */
  readonly guardsFiles?: boolean;
  /** The brokers' `journal.*` settings. */
  readonly journal: { readonly writeBytes: number; readonly checkpointBytes: number; readonly checkpointMs: number };
  /** How long it takes to detect a silent peer. */
  readonly keepaliveMs: number;
  /** The number of transactional producers, each with its own ID. */
  readonly transactionalIds: number;
  /** Those producers commit every transaction, and inject no faults of their own. */
  readonly hasSteadyTransactors?: boolean;
  /** How long a transaction may stay open. */
  readonly transactionTimeoutMs: number;
  /** Consumers that share the topic as one group. */
  readonly groupMembers: number;
  /** The size of a second group, which uses the client's own group consumer. */
  readonly groupPrograms: number;
  /** Members write what they read to another topic, in transactions. */
  readonly transforms: boolean;
  /** A member is removed after being silent for this long. */
  readonly groupSessionMs: number;
  /** The fraction of the retriable calls in `doubles.ts` that are duplicated, up to several seconds later. */
  readonly doubledRate: number;
  readonly changes: readonly ChangeKind[];
  /** Mean time between changes. */
  readonly changeEveryMs: number;
  /** The topic's initial partition count. The remaining partitions are added later. */
  readonly firstPartitions: number;
  /** Brokers occasionally hit the open file limit. */
  readonly runsOutOfFiles: boolean;
  /** All machines are suspended now and then, and a broker restarts soon after they wake. */
  readonly suspends: boolean;
  /** A second topic is repeatedly deleted and recreated. */
  readonly remakesTopic: boolean;
  /** A client sends records with idempotency keys. */
  readonly hasKeyedCaller: boolean;
  /** An operator starts throttled reassignments. */
  readonly throttlesMoves: boolean;
  /** Group members have instance IDs and rejoin with them. Sometimes two processes use the same one. */
  readonly hasStaticMembers: boolean;
  /** Members and queue workers are reported as disconnected, mostly wrongly. */
  readonly suspectsClients: boolean;
  /** Members subscribe with a pattern, which also matches a topic that is created later. */
  readonly subscribesByPattern: boolean;
  /** An operator resets the group's offsets while it is empty, unless its members transform records. */
  readonly resetsOffsets: boolean;
  /** The cluster starts at this `metadata.version` and migrates, and an operator tries to raise the level further this long into the load. */
  readonly upgrade: { readonly fromLevel: number; readonly afterMs: number } | undefined;
  /** The brokers' memory budget leaves each cache only its minimum, which is 64 KiB for all queues together. */
  readonly hasSmallCaches?: boolean;
  /** Set only in the "kafka" scenario. */
  readonly kafkaClients?: KafkaClientSeed;
  /** The `group.protocol` of the Kafka clients. By default, odd seeds have `classic` and even ones `consumer`. */
  readonly kafkaGroupProtocol?: 'classic' | 'consumer';
  /** Set only in the "backup" and "tiering" scenarios. */
  readonly backup?: BackupSeed;
}

/** The brokers' `backup.*` settings, and how their store behaves. */
export interface BackupSeed {
  readonly intervalMs: number;
  readonly chunkBytes: number;
  readonly chunkMs: number;
  readonly retentionMs: number;
  /** The most that a request or a response usually takes. */
  readonly latencyMs: number;
  /** The fraction of the requests that fail. */
  readonly errorRate: number;
  /** The fraction of the other requests that take seconds. */
  readonly lateRate: number;
  readonly hasOutages: boolean;
  /** The fraction of the writes to a remote log that are acknowledged, but dropped or damaged. */
  readonly damageRate?: number;
  /** Whether the first such write is damaged whatever the rate, for a run that must not depend on luck. */
  readonly damagesFirst?: boolean;
  readonly restoreFrom: RestoreSource;
  /** Only for a single broker, whose rounds then wait for `Site.restoreOnStart`. */
  readonly restoresOnStart?: boolean;
  readonly trial?: HistoryTrial | undefined;
}

/** Where the second cluster finds the backup. With `only-restore-url`, it has no `backup.url`. */
const restoreSources = ['read-only-store', 'own-store', 'restore-url', 'only-restore-url'] as const;

type RestoreSource = (typeof restoreSources)[number];

/** Consecutive seeds take these in turn. */
const historyTrials = [
  'idle',
  'older-records',
  'older-metadata',
  'lost-store',
  'twins',
  'fork',
  'clone',
  'takeover',
  'relay',
  'queue',
  'removal',
  'erasure',
] as const;

export type HistoryTrial = (typeof historyTrials)[number];

export interface KafkaClientSeed {
  /** The fraction of a transaction's steps before which its producer stalls, often past its timeouts. */
  readonly stallRate: number;
  /** The fraction of the accepted offset commits after which the member pauses for two sessions, before its EndTxn. */
  readonly commitPauseRate?: number;
  /** The APIs that may be routed to a deposed leader. These are the ones that it might serve without a write. */
  readonly misroutedApis: readonly string[];
}

/** Either longer than any run, or short enough that most tombstones expire. */
export const tombstonesMs = { long: 86_400_000, short: 5_000 };

/** Overrides for some of a seed's values. */
export type FleetSeedPart = Partial<Omit<FleetSeed, 'seed'>>;

/** Turns a fleet seed into one of the "secured" scenario. Its guests add load, so the fault phase is shorter. */
export const secured: FleetSeedPart = { securityMode: 'secured', faultsMs: 30_000 };

export function fleetSeed(seed: number): FleetSeed {
  const random: Random = seededRandom(seed ^ 0x5f1ee7);
  const pick = <Value>(...values: readonly Value[]): Value =>
    values[Math.floor(random.next() * values.length)] as Value;
  const chance = (rate: number): boolean => random.next() < rate;
  const base = controllersSeed(seed);
  const drawn = fleetFaultKinds.filter(() => chance(0.25));
  const brokers = pick(3, 3, 4);
  const replicationFactor = pick(3, 3, 3, 2);
  const acks = (): SimAcks => pick('all', 'all', 'majority', 'leader');
  const client = () => ({ viaGateway: chance(0.5) });
  return {
    ...base,
    controllers: 3,
    brokers,
    clients: 0,
    lockstep: false,
    heartbeatMs: pick(400, 500),
    electionMs: 1_500,
    snapshotEntries: pick(50, 200),
    segmentBytes: 16_384,
    sessionTimeoutMs: 3_000,
    brokerHeartbeatMs: pick(800, 1_000),
    network: {
      ...calmNetwork(pick(0.2, 1, 5), pick(1, 5, 20)),
      lossRate: chance(0.2) ? pick(0.005, 0.02) : 0,
      straggleRate: chance(0.3) ? pick(0.002, 0.01) : 0,
      straggleMs: pick(500, 3_000),
    },
    clockDrift: chance(0.5) ? 0 : 0.01,
    fleetFaults: drawn.length === 0 ? ['kill'] : drawn,
    faultEveryMs: pick(2_000, 4_000, 8_000),
    faultLastsMs: pick(500, 2_000, 6_000),
    partitions: pick(1, 2, 3),
    replicationFactor,
    minInsyncReplicas: replicationFactor === 2 ? pick(1, 2) : pick(1, 2, 2),
    logSegmentBytes: pick(4_096, 8_192, 65_536),
    producers: Array.from({ length: pick(1, 2, 3) }, () => ({
      ...client(),
      acks: acks(),
      compression: pick('none', 'none', 'lz4'),
    })),
    consumers: Array.from({ length: pick(1, 2) }, client),
    sendEveryMs: pick(500, 1_000, 2_000),
    burstMax: pick(1, 4, 16),
    consumerLastsMs: pick(10_000, 40_000, 240_000),
    lagTimeMaxMs: pick(1_000, 3_000, 5_000),
    streamBytes: pick(16_384, 262_144, 1_048_576),
    durableWrites: chance(0.5),
    keepaliveMs: 8_000,
    cleanup: pick<Cleanup>('none', 'none', 'bytes', 'age', 'compact'),
    retentionBytes: pick(8_192, 32_768),
    retentionMs: 45_000,
    keys: pick(3, 300),
    tombstonesMs: seed % 3 === 0 ? tombstonesMs.long : tombstonesMs.short,
    healMs: 60_000,
    ...coordinatedWork(seed),
    ...liveChanges(seed),
    ...memberChanges(seed),
    ...throttledMoves(seed),
    ...groupHabits(seed),
    journal: journalSettings(seed),
    upgrade: upgradeOf(seed),
  };
}

/** A quarter of the seeds start with a migration. The rest of a seed does not depend on this. */
function upgradeOf(seed: number): FleetSeed['upgrade'] {
  const random = seededRandom(seed ^ 0x1e7e1);
  return random.next() < 0.25 ? { fromLevel: 17, afterMs: random.next() * 60_000 } : undefined;
}

/** Every append goes straight to its segment. */
export const noJournal: FleetSeed['journal'] = { writeBytes: 0, checkpointBytes: 4_096, checkpointMs: 5_000 };

/**
 * The smaller write limits mix journaled and direct appends in one segment. The rest of a seed does not depend on this.
 */
function journalSettings(seed: number): FleetSeed['journal'] {
  const random = seededRandom(seed ^ 0x10c4a1);
  const pick = (...values: readonly number[]): number => values[Math.floor(random.next() * values.length)] as number;
  return {
    writeBytes: pick(0, 256, 1_024, 65_536, 65_536),
    checkpointBytes: pick(4_096, 32_768, 8_388_608),
    checkpointMs: pick(50, 1_000, 5_000, 30_000),
  };
}

type CoordinatedWork = Pick<
  FleetSeed,
  | 'transactionalIds'
  | 'transactionTimeoutMs'
  | 'transforms'
  | 'groupMembers'
  | 'groupPrograms'
  | 'groupSessionMs'
  | 'doubledRate'
  | 'faultsMs'
>;

/**
 * Draws the load that needs coordinators, which about a fifth of the seeds lack. The other seeds get a half or a
 * quarter of the fault phase, so that all cost about the same. The rest of a seed does not depend on this.
 */
function coordinatedWork(seed: number): CoordinatedWork {
  const random = seededRandom(seed ^ 0x7a45ac);
  const pick = <Value>(...values: readonly Value[]): Value =>
    values[Math.floor(random.next() * values.length)] as Value;
  const [transactionalIds, groupMembers] = pick([0, 0], [0, 0], [0, 0], [1, 0], [2, 0], [0, 2], [0, 3], [1, 2]);
  const transforms = groupMembers > 0 && pick(true, false);
  const programs = seededRandom(seed ^ 0x9061a5).next();
  const groupPrograms = groupMembers > 0 || programs < 0.5 ? 0 : programs < 0.75 ? 2 : 3;
  const plainMs = transactionalIds + groupMembers + groupPrograms > 0 ? 60_000 : 120_000;
  return {
    transactionalIds,
    groupMembers,
    groupPrograms,
    transforms,
    groupSessionMs: 5_000,
    faultsMs: transforms ? 30_000 : plainMs,
    transactionTimeoutMs: pick(2_000, 6_000),
    doubledRate: pick(0, 0.05, 0.3),
  };
}

type LiveChanges = Pick<
  FleetSeed,
  'changes' | 'changeEveryMs' | 'firstPartitions' | 'runsOutOfFiles' | 'remakesTopic' | 'hasKeyedCaller' | 'suspends'
>;
type MemberChanges = Pick<FleetSeed, 'operators' | 'spares' | 'memberChangeEveryMs'>;
type ThrottledMoves = Pick<FleetSeed, 'throttlesMoves'>;

type GroupHabits = Pick<FleetSeed, 'hasStaticMembers' | 'subscribesByPattern' | 'resetsOffsets' | 'suspectsClients'>;

/** Disables all the features that only a few seeds have. */
export const unchanged: LiveChanges & MemberChanges & ThrottledMoves & GroupHabits = {
  changes: [],
  changeEveryMs: 0,
  firstPartitions: Number.POSITIVE_INFINITY,
  runsOutOfFiles: false,
  remakesTopic: false,
  hasKeyedCaller: false,
  suspends: false,
  operators: 'none',
  spares: 0,
  memberChangeEveryMs: 0,
  throttlesMoves: false,
  hasStaticMembers: false,
  suspectsClients: false,
  subscribesByPattern: false,
  resetsOffsets: false,
};

/** The cluster that scripts run on: a small one under load, on a reliable network. */
export const smallFleet: FleetSeedPart = {
  brokers: 3,
  partitions: 1,
  replicationFactor: 3,
  minInsyncReplicas: 2,
  network: calmNetwork(),
  clockDrift: 0,
  keptOnPowerLoss: 0,
  durableWrites: false,
  logSegmentBytes: 8_192,
  lagTimeMaxMs: 1_000,
  sendEveryMs: 150,
  burstMax: 5,
  consumerLastsMs: 60_000,
  producers: [
    { acks: 'all', viaGateway: false, compression: 'none' },
    { acks: 'majority', viaGateway: true, compression: 'none' },
  ],
  consumers: [{ viaGateway: false }, { viaGateway: true }],
  transactionalIds: 0,
  groupMembers: 0,
  groupPrograms: 0,
  ...unchanged,
};

/**
 * Turns a fleet seed into one of the "kafka" scenario, whose clients take the place of the native groups and
 * transactions.
 */
export const kafka: FleetSeedPart = {
  ...unchanged,
  kafkaClients: {
    stallRate: 0.02,
    misroutedApis: ['Produce', 'Fetch', 'EndTxn', 'SyncGroup', 'Heartbeat', 'ConsumerGroupHeartbeat', 'OffsetFetch'],
  },
  faultsMs: 30_000,
  transactionalIds: 0,
  groupMembers: 0,
  groupPrograms: 0,
};

/**
 * Turns a fleet seed into one of the "backup" scenario, in which more is written, deleted and compacted in less time.
 */
export function backup(seed: number): FleetSeedPart & { readonly backup: BackupSeed } {
  const random = seededRandom(seed ^ 0xbac4b);
  const pick = <Value>(...values: readonly Value[]): Value =>
    values[Math.floor(random.next() * values.length)] as Value;
  return {
    backup: {
      intervalMs: pick(500, 1_000, 3_000),
      chunkBytes: pick(4_096, 4_096, 65_536),
      chunkMs: pick(1_000, 5_000, 3_600_000),
      retentionMs: pick(4_000, 15_000, 86_400_000),
      latencyMs: pick(2, 30, 200),
      errorRate: pick(0, 0.02, 0.1),
      lateRate: pick(0, 0.02),
      hasOutages: pick(false, true),
      restoreFrom: restoreSources[seed % restoreSources.length] as RestoreSource,
      trial: historyTrials[seed % historyTrials.length],
    },
    faultsMs: 40_000,
    sendEveryMs: pick(400, 1_000),
    logSegmentBytes: 4_096,
    cleanup: pick<Cleanup>('none', 'bytes', 'age', 'compact', 'compact'),
    retentionBytes: 8_192,
    retentionMs: 15_000,
    ...pick({}, { transactionalIds: 1 }),
  };
}

/**
 * Operators make changes in a third of the seeds, and each other feature is in 15% to 20% of them. The rest of a seed
 * does not depend on this.
 */
function liveChanges(seed: number): LiveChanges {
  const random = seededRandom(seed ^ 0x11fe3c);
  const hasChanges = random.next() < 0.33;
  const changes = changeKinds.filter(() => random.next() < 0.4 && hasChanges);
  return {
    changes,
    changeEveryMs: 2_000 + random.next() * 8_000,
    firstPartitions: changes.includes('partitions') ? 1 : unchanged.firstPartitions,
    runsOutOfFiles: random.next() < 0.2,
    remakesTopic: random.next() < 0.2,
    hasKeyedCaller: random.next() < 0.2,
    suspends: random.next() < 0.15,
  };
}

/** The controller quorum changes in 10% of the seeds. The rest of a seed does not depend on this. */
function memberChanges(seed: number): MemberChanges {
  const random = seededRandom(seed ^ 0x3c0b57);
  const hasChanges = random.next() < 0.1;
  return {
    operators: hasChanges ? 'change' : 'none',
    spares: hasChanges ? 1 + Math.floor(random.next() * 2) : 0,
    memberChangeEveryMs: 2_000 + random.next() * 6_000,
  };
}

function throttledMoves(seed: number): ThrottledMoves {
  return { throttlesMoves: seededRandom(seed ^ 0x7407e5).next() < 0.1 };
}

/** Each feature is in 20% of the seeds, and matters only with a group. The rest of a seed does not depend on this. */
function groupHabits(seed: number): GroupHabits {
  const random = seededRandom(seed ^ 0x57a71c);
  return {
    hasStaticMembers: random.next() < 0.2,
    subscribesByPattern: random.next() < 0.2,
    resetsOffsets: random.next() < 0.2,
    suspectsClients: random.next() < 0.2,
  };
}
