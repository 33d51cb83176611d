/** Turns a fleet seed into one of the "backends" scenario. */
import { seededRandom } from '@fleetmq/shared';
import { oneOf } from '../operations.ts';
import { type FleetSeedPart, fleetSeed } from '../seed.ts';

export interface BackendSeed {
  readonly partitions: number;
  readonly maxMessages: number;
  readonly hasNodeMember: boolean;
  /** Nothing fails, and members only join, leave and repeat calls. No message may then be handled twice. */
  readonly isOrderly: boolean;
}

export interface BackendsSeedPart extends FleetSeedPart {
  readonly backend: BackendSeed;
}

export function backends(seed: number): BackendsSeedPart {
  const random = seededRandom(seed ^ 0xbac4e);
  const isOrderly = seed % 3 === 0;
  const { network } = fleetSeed(seed);
  return {
    backend: {
      partitions: oneOf(random, [2, 5]),
      maxMessages: oneOf(random, [3, 100]),
      hasNodeMember: seed % 2 === 0,
      isOrderly,
    },
    faultsMs: 30_000,
    sendEveryMs: 2_000,
    transactionalIds: 0,
    groupMembers: 0,
    groupPrograms: 0,
    upgrade: undefined,
    ...(isOrderly && { doubledRate: 0, network: { ...network, lossRate: 0, straggleRate: 0 } }),
  };
}
