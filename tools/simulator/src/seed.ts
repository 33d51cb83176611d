/**
 * Derives a run's parameters from its seed: the number of nodes, their speed, and which faults occur and how often.
 * Each seed disables most kinds of fault (swarm testing, Groce et al. 2012), because a fault that is always present
 * hides bugs that appear only without it.
 */
import { seededRandom } from '@fleetmq/shared';
import type { NetworkConditions } from './network/links.ts';

export const faultKinds = [
  'kill',
  'power-loss',
  'power-loss-of-all',
  'crash-at-failpoint',
  'clean-stop',
  'pause',
  'pause-leader',
  'isolate',
  'isolate-leader',
  'split',
  'one-way',
  'bridge',
  'slow-disk',
  'failing-disk',
  'full-disk',
  'wiped-disk',
  'bit-rot',
  'lost-file',
  'misdirected-write',
  'clock-jump',
  'transfer',
  'crash-in-change',
  'isolate-in-change',
  'crash-learner',
  'broker-crash',
  'broker-cut',
] as const;

export type FaultKind = (typeof faultKinds)[number];

export interface ControllersSeed {
  /** The `security.mode` of all nodes. Default: open. */
  readonly securityMode?: 'open' | 'secured';
  readonly seed: number;
  /** The number of initial voters. */
  readonly controllers: number;
  /** Controllers that may be added. */
  readonly spares: number;
  readonly brokers: number;
  readonly clients: number;
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly snapshotEntries: number;
  readonly segmentBytes: number;
  readonly sessionTimeoutMs: number;
  readonly brokerHeartbeatMs: number;
  readonly network: NetworkConditions;
  /** Clock rates range from 1 - clockDrift to 1 + clockDrift. */
  readonly clockDrift: number;
  /** All controllers start simultaneously, with identical clocks and links. */
  readonly lockstep: boolean;
  /** The kinds of fault that this seed enables. */
  readonly faults: readonly FaultKind[];
  /** Mean time between faults. */
  readonly faultEveryMs: number;
  /** Mean length of a fault. */
  readonly faultLastsMs: number;
  /** Mean time between the operations of one client. */
  readonly operationEveryMs: number;
  /** Whether operators change the membership, only replace members that lost their disks, or do nothing. */
  readonly operators: 'change' | 'replace' | 'none';
  /** Mean time between operator actions. */
  readonly memberChangeEveryMs: number;
  /** The probability that an unsynced sector survives a power loss. */
  readonly keptOnPowerLoss: number;
  /** The length of the fault phase. */
  readonly faultsMs: number;
  /** The time limit for convergence after the last fault is healed. */
  readonly healMs: number;
}

/** Overrides for some of a seed's values. */
export type SeedPart = Partial<Omit<ControllersSeed, 'seed'>>;

export function controllersSeed(seed: number): ControllersSeed {
  const random = seededRandom(seed);
  const pick = <Value>(...values: readonly Value[]): Value =>
    values[Math.floor(random.next() * values.length)] as Value;
  const chance = (rate: number): boolean => random.next() < rate;
  const lockstep = chance(0.05);
  const heartbeatMs = pick(200, 250, 300);
  const faults = faultKinds.filter(() => chance(0.35));
  const operators = pick('change', 'change', 'change', 'change', 'replace', 'replace', 'none');
  const changesMembers = operators === 'change';
  return {
    seed,
    spares: changesMembers ? pick(0, 1, 1, 2) : 0,
    operators,
    memberChangeEveryMs: pick(1_000, 2_000, 4_000),
    controllers: pick(3, 3, 3, 5, 5, chance(0.3) ? 1 : 3),
    brokers: pick(2, 3, 3),
    clients: pick(1, 2, 3),
    heartbeatMs,
    electionMs: heartbeatMs * pick(3, 5, 8),
    snapshotEntries: pick(10, 20, 50, 200),
    segmentBytes: pick(4_096, 4_096, 16_384),
    sessionTimeoutMs: pick(2_000, 3_000),
    brokerHeartbeatMs: pick(500, 900),
    network: lockstep ? calmNetwork(2, 0) : someNetwork(chance, pick),
    clockDrift: lockstep || chance(0.5) ? 0 : pick(0.01, 0.1),
    lockstep,
    // A seed without faults would prove nothing, so fall back to isolating the leader.
    faults: faults.length === 0 ? ['isolate-leader'] : faults,
    faultEveryMs: pick(500, 1_000, 2_000, 4_000),
    faultLastsMs: pick(300, 1_000, 3_000),
    operationEveryMs: pick(200, 500, 1_000),
    keptOnPowerLoss: pick(0, 0.1, 0.5, 0.9, 1),
    faultsMs: 30_000,
    // A broker may time out on several removed controllers in turn before it finds a member.
    healMs: operators === 'none' ? 40_000 : 80_000,
  };
}

export function calmNetwork(delayMs = 1, delaySpreadMs = 3): NetworkConditions {
  return { delayMs, delaySpreadMs, lossRate: 0, duplicateRate: 0, straggleRate: 0, straggleMs: 0 };
}

function someNetwork(
  chance: (rate: number) => boolean,
  pick: <Value>(...values: readonly Value[]) => Value,
): NetworkConditions {
  return {
    delayMs: pick(0.2, 1, 5),
    delaySpreadMs: pick(1, 5, 20, 60),
    lossRate: chance(0.4) ? pick(0.01, 0.05, 0.2) : 0,
    duplicateRate: chance(0.4) ? pick(0.01, 0.1) : 0,
    straggleRate: chance(0.4) ? pick(0.005, 0.02) : 0,
    straggleMs: pick(500, 3_000, 10_000),
  };
}
