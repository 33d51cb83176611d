/** No setting changes a coordinator's limits, so a run changes their defaults for the whole thread, and counts what they cause. */
import { defaultQueueLimits, QueueCoordinator } from '@fleetmq/coordinator';
import { Paging } from '@fleetmq/coordinator/sim';
import { method, together } from '../../mutants/mutant.ts';
import type { FleetWorld } from '../world.ts';
import type { QueueSeed } from './seed.ts';

/** The trial "parked" passes these, which stop a queue below metadata.version 21. */
const parkingLimits = { blockedMax: 20, parkedMax: 20 };

/** It applies to the brokers that start before it is disposed. */
export function limitQueues(
  { counts }: FleetWorld,
  seed: Pick<QueueSeed, 'lookAhead' | 'loadedBytes' | 'trials'> | undefined,
): Disposable | undefined {
  if (seed === undefined) return undefined;
  const defaults = { loadedBytes: undefined, ...defaultQueueLimits };
  const { lookAhead: runnableMax = defaults.runnableMax, loadedBytes, trials } = seed;
  Object.assign(defaultQueueLimits, { runnableMax, loadedBytes }, trials?.includes('parked') && parkingLimits);
  const undo = together(
    () => Object.assign(defaultQueueLimits, defaults),
    method(Paging.prototype, 'evict').withAnswer((jobs) => {
      counts.add('jobs: evicted', jobs.length);
      return jobs;
    }),
    method(Paging.prototype, 'load').withAnswer(() => counts.add('jobs: pages loaded')),
    method(QueueCoordinator.prototype, 'open').withAnswer((table) => {
      counts.add('jobs: pages evicted in a replay', [...table.pages()].filter(({ summary }) => summary).length);
      return table;
    }),
  );
  return { [Symbol.dispose]: undo };
}
