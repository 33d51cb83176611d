import type { BrokerSeat } from '../broker-seat.ts';
import type { FleetWorld } from '../world.ts';
import { spillEarly } from './early-spills.ts';
import { type LimitsSeed, limitQueues } from './limits.ts';
import type { QueueSeed } from './seed.ts';
import { checkStorage } from './storage-checks.ts';
import { countStorage } from './storage-counts.ts';
import { slowLoads, tearCommits } from './storage-faults.ts';

export type StorageSeed = LimitsSeed & Pick<QueueSeed, 'tearRate' | 'loadMaxMs' | 'spilledIdsMin'>;

export function instrumentQueues(world: FleetWorld, seed: StorageSeed, seats: readonly BrokerSeat[]): Disposable {
  // Some of these patch the same methods, so they must be undone in reverse order.
  const patches = new DisposableStack();
  patches.use(limitQueues(seed));
  patches.use(countStorage(world));
  patches.use(checkStorage(world));
  if (seed.tearRate) patches.use(tearCommits(world, seed.tearRate));
  if (seed.loadMaxMs) patches.use(slowLoads(world, seats, seed.loadMaxMs));
  if (seed.spilledIdsMin) patches.use(spillEarly(world, seed.spilledIdsMin));
  return patches;
}
