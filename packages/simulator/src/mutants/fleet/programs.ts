/** Mutants of the client's group consumer. */
import { PartitionProgress } from '@fleetmq/client/sim';
import type { FleetSeedPart } from '../../fleet/seed.ts';
import type { FleetMutant } from '../fleet-mutant.ts';
import { method } from '../mutant.ts';

/** Programs that join and leave while they have unprocessed records. */
const busy: FleetSeedPart = {
  groupPrograms: 4,
  partitions: 3,
  fleetFaults: ['kill'],
  faultEveryMs: 8_000,
  sendEveryMs: 100,
};

export const programMutants: readonly FleetMutant[] = [
  {
    name: 'in-hand-is-committed',
    about: 'a consumer commits records that it has delivered but the application has not processed (J28)',
    caughtBy: 'members get every record at least once',
    seed: 36,
    fixed: busy,
    apply: () => method(PartitionProgress.prototype, 'deliver').withAnswer((_, progress) => progress.settle()),
  },
];
