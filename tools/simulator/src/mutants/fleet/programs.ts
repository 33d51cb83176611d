/** Mutants of the client's group consumer. */
import { PartitionProgress } from '@fleetmq/client/sim';
import type { FleetMutant } from '../fleet-mutant.ts';
import { method } from '../mutant.ts';
import { dieWithBatchInHand } from '../scripts/coordinators.ts';

export const programMutants: readonly FleetMutant[] = [
  {
    name: 'in-hand-is-committed',
    about: 'a consumer commits records that it has delivered but the application has not processed (J28)',
    caughtBy: 'members get every record at least once',
    fixed: { groupPrograms: 1, partitions: 2 },
    script: dieWithBatchInHand,
    apply: () => method(PartitionProgress.prototype, 'deliver').withAnswer((_, progress) => progress.settle()),
  },
];
