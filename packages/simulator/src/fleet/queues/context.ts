/** What a queue's producer and workers share in a run. */
import type { Random } from '@fleetmq/shared';
import type { FleetWorld } from '../world.ts';
import type { JobLedger } from './ledger.ts';
import type { QueueSeed } from './seed.ts';

export interface QueueContext {
  readonly world: FleetWorld;
  readonly seed: QueueSeed;
  readonly ledger: JobLedger;
  readonly random: Random;
  /** Whether the faults have ended. */
  readonly isCalm: () => boolean;
}
