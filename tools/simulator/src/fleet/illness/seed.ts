/** Decides which seeds of the "fleet" scenario have ill brokers. The rest of a seed does not depend on this. */
import { seededRandom } from '@fleetmq/shared';
import { calmNetwork } from '../../seed.ts';
import { type FleetSeedPart, unchanged } from '../seed.ts';

export const illnessTrials = [
  'one-slow',
  'suspicions',
  'all-slow',
  'busiest',
  'relapse',
  'cut-leader',
  'cut-gateway',
] as const;

export type IllnessTrial = (typeof illnessTrials)[number];

export interface IllnessSeedPart extends FleetSeedPart {
  /** Whose disks are slow for long periods, besides the seed's other faults. */
  readonly slowDisks?: 'one' | 'all' | undefined;
  readonly hasWrongSuspicions?: boolean;
  /** Replaces the random faults. */
  readonly illnessTrial?: IllnessTrial;
}

/** Every tenth seed is a trial, and they take the trials in turn. */
export function illness(seed: number): IllnessSeedPart {
  if (seed % 10 === 0) return trial(illnessTrials[(seed / 10) % illnessTrials.length] as IllnessTrial);
  const random = seededRandom(seed ^ 0x510d15);
  const slowDisks = (['one', 'one', 'all'] as const)[Math.floor(random.next() * 10)];
  return { slowDisks, hasWrongSuspicions: random.next() < 0.3 };
}

/** A trial has a reliable network and the default timeouts, so that it can tell what must happen, and by when. */
export function trial(illnessTrial: IllnessTrial): IllnessSeedPart {
  return {
    ...unchanged,
    illnessTrial,
    network: calmNetwork(),
    brokerHeartbeatMs: 500,
    lagTimeMaxMs: 5_000,
    sendEveryMs: 500,
    // A slow disk that has to roll tiny segments falls ever further behind, and no deadline for its catch-up would hold.
    logSegmentBytes: 65_536,
    burstMax: 4,
    transactionalIds: 0,
    groupMembers: 0,
    groupPrograms: 0,
    ...(['one-slow', 'cut-leader'].includes(illnessTrial) && { replicationFactor: 3, minInsyncReplicas: 2 }),
  };
}
