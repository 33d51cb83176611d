/** Turns a fleet seed into one of the "health" scenario, whose few faults last until the end of the fault phase. */
import { seededRandom } from '@fleetmq/shared';
import { calmNetwork } from '../../seed.ts';
import { oneOf } from '../operations.ts';
import { type RepairSeed, repairSeed } from '../repair/seed.ts';
import { type FleetFaultKind, type FleetSeedPart, unchanged } from '../seed.ts';

export interface HealthSeedPart extends FleetSeedPart {
  readonly health: { readonly hasFaults: boolean };
  readonly repairTrial: RepairSeed | undefined;
}

/** The gateway stays up, because it is the one that is asked. */
const lastingFaults: readonly FleetFaultKind[] = [
  'kill',
  'power-loss-of-two',
  'pause-leader',
  'isolate',
  'cut-from-controllers',
  'cut-pair',
  'one-way',
  'split',
  'slow-disk',
  'failing-disk',
  'full-disk',
  'unreadable-disk',
  'controller-kill',
  'controller-pause',
  'controller-isolate',
];

/** Every fifth seed has no faults. */
export function health(seed: number): HealthSeedPart {
  const random = seededRandom(seed ^ 0x4ea17);
  return {
    ...unchanged,
    health: { hasFaults: seed % 5 !== 0 },
    repairTrial: repairSeed(seed),
    fleetFaults: [oneOf(random, lastingFaults), oneOf(random, lastingFaults)],
    faultEveryMs: oneOf(random, [8_000, 25_000, 1_000_000]),
    guardsFiles: true,
    faultLastsMs: 1e9,
    faultsMs: 90_000,
    network: calmNetwork(),
    sendEveryMs: 3_000,
    transactionalIds: 0,
    groupMembers: 0,
    groupPrograms: 0,
    upgrade: undefined,
  };
}
