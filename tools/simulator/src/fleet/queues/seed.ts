/** Turns a fleet seed into one of the "queues" scenario. */
import { seededRandom } from '@fleetmq/shared';
import { oneOf } from '../operations.ts';
import { type FleetSeedPart, fleetSeed } from '../seed.ts';

export interface QueueSeed {
  readonly partitions: number;
  /** The number of distinct keys. */
  readonly keys: number;
  /** The mean time between two bursts of jobs. */
  readonly addEveryMs: number;
  readonly attempts: number;
  readonly leaseMs: number;
  /** The queue does not set `leaseMs`, so a suspect's leases can expire early. */
  readonly hasDefaultLease?: boolean;
  /** The fraction of the attempts that fail, or are postponed or rejected. */
  readonly failureRate: number;
  /** The fraction of the handlers that take up to two leases. */
  readonly slowRate: number;
  /** The fraction of the jobs that are cancelled soon after they were added. Further ones are cancelled while they run. */
  readonly cancelRate: number;
  readonly rateLimit?: { readonly max: number; readonly perMs: number } | undefined;
  /** How many runnable jobs stop the coordinator from reading, so that later ones stay in the backlog. */
  readonly lookAhead?: number | undefined;
  /** The coordinator evicts pages beyond this estimated heap. */
  readonly loadedBytes?: number | undefined;
  /** See `tearCommits`. */
  readonly tearRate?: number;
  /** The most that reading an evicted record back takes. */
  readonly loadMaxMs?: number;
  readonly keepsResults?: boolean;
  readonly hasSchedules?: boolean;
  /** Some jobs are delayed or left dead until the end, so that the logs are thinned. */
  readonly parksJobs?: boolean;
  /** Some jobs have their own attempts and backoff. */
  readonly hasJobOptions?: boolean;
  readonly runningLimit?: number | undefined;
  /** How many jobs a worker leases besides those that it runs. */
  readonly prefetch?: number;
  /** The workload injects no faults of its own, so the coordinator and the workers keep running. */
  readonly isSteady?: boolean;
  /** The `max.compaction.lag.ms` of the queues and their state, so that replicas sweep during a run. */
  readonly removalLagMs?: number | undefined;
  /** How many further queues share the main queue's prefix. If there are any, most workers are prefix workers. */
  readonly siblings?: number;
  /** Some jobs of the sibling queues crash their workers until they are suspects. */
  readonly hasPoisonJobs?: boolean;
  /** See `spillEarly`. */
  readonly spilledIdsMin?: number | undefined;
  readonly trials?: readonly TrialName[];
}

/** Each of these runs in its own queue. */
const trialNames = [
  'ranks',
  'pending',
  'expiry',
  'progress',
  'skipping',
  'overdue',
  'parked',
  'listing',
  'drain',
  'purge',
  'replaced',
  'updates',
  'hold',
  'newest',
  'debounce',
  'urgent',
  'removed',
  'results',
  'erasure',
] as const;

export type TrialName = (typeof trialNames)[number];

export interface QueuesSeedPart extends FleetSeedPart {
  readonly queue: QueueSeed;
}

/** The queue's `queue.backoff.ms`. */
export const backoffMs = 400;

function prefixesAndSpills(seed: number): Pick<QueueSeed, 'siblings' | 'hasPoisonJobs' | 'spilledIdsMin'> {
  const random = seededRandom(seed ^ 0x51ba8);
  return {
    siblings: oneOf(random, [0, 0, 1, 2, 2]),
    hasPoisonJobs: random.next() < 0.6,
    spilledIdsMin: oneOf(random, [undefined, 8, 40]),
  };
}

/** Jobs take the place of the groups and of most of the other load. */
export function queues(seed: number): QueuesSeedPart {
  const random = seededRandom(seed ^ 0x9e0e5);
  const pick = (...values: readonly number[]): number => oneOf(random, values);
  const hasJobOptions = seed % 3 !== 0;
  const trials = seed % 3 === 2 ? trialNames.filter((_, index) => (Math.floor(seed / 3) + index) % 3 === 0) : [];
  const loadedBytes = [undefined, 0, 0, 8_192, 0, undefined, 0][seed % 7];
  return {
    queue: {
      partitions: pick(1, 2, 3),
      keys: pick(6, 20, 100),
      addEveryMs: pick(400, 1_000),
      attempts: pick(2, 4),
      leaseMs: pick(1_500, 4_000),
      failureRate: pick(0.05, 0.25),
      slowRate: 0.02,
      hasDefaultLease: seed % 4 === 0,
      cancelRate: pick(0, 0.03, 0.1),
      rateLimit: oneOf(random, [undefined, undefined, { max: 5, perMs: 200 }, { max: 60, perMs: 3_000 }]),
      lookAhead: oneOf(random, trials.includes('removed') ? [3] : [undefined, 3]),
      loadedBytes,
      keepsResults: random.next() < 0.5,
      hasSchedules: random.next() < 0.5,
      parksJobs: seed % 3 === 1,
      hasJobOptions,
      runningLimit: seed % 6 === 2 ? 8 : undefined,
      prefetch: seed % 5 < 2 ? 6 : 0,
      trials,
      removalLagMs: trials.includes('erasure') || (hasJobOptions && seed % 5 > 2) ? 8_000 : undefined,
      tearRate: pick(0, 0.01, 0.03),
      loadMaxMs: pick(0, 10, 60),
      ...prefixesAndSpills(seed),
    },
    hasSmallCaches: loadedBytes === undefined && trials.length > 0,
    // Jobs are due by the coordinator's wall clock, so one that jumps runs them early.
    fleetFaults: [...new Set(fleetSeed(seed).fleetFaults.map((kind) => (kind === 'clock-jump' ? 'kill' : kind)))],
    suspectsClients: seed % 2 === 0,
    faultsMs: 30_000,
    doubledRate: pick(0, 0.02, 0.1),
    sendEveryMs: 2_000,
    transactionalIds: 0,
    groupMembers: 0,
    groupPrograms: 0,
  };
}
