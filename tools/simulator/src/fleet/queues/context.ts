/** What a queue's producer and workers share in a run. */
import type { CreateQueueOptions } from '@fleetmq/client';
import type { Random } from '@fleetmq/shared';
import type { BrokerSeat } from '../broker-seat.ts';
import type { FleetWorld } from '../world.ts';
import type { JobLedger } from './ledger.ts';
import type { QueueSeed } from './seed.ts';

export interface QueueContext {
  readonly world: FleetWorld;
  readonly seed: QueueSeed;
  readonly ledger: JobLedger;
  readonly seats: readonly BrokerSeat[];
  readonly random: Random;
  /** Whether the faults have ended. */
  readonly isCalm: () => boolean;
}

/** A further queue, with its own clients and checks. */
export interface SideQueue {
  readonly name: string;
  readonly settings: CreateQueueOptions;
  /** Called once the queue exists, before the faults start. */
  prepare?(): Promise<void>;
  start(): void;
  /** Returns what is still missing in a cluster that has been healthy for `healthyMs`. */
  judge(healthyMs: number): Promise<string | undefined>;
}
