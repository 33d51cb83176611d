/** No setting changes a coordinator's limits, so a run changes their defaults for the whole thread. */
import { defaultQueueLimits } from '@fleetmq/coordinator';
import type { QueueSeed } from './seed.ts';

export type LimitsSeed = Pick<QueueSeed, 'lookAhead' | 'loadedBytes' | 'trials'>;

/** The trial "parked" passes this limit, which must not stop a queue. */
const parkingLimits = { blockedMax: 20 };

/** It applies to the brokers that start before it is disposed. */
export function limitQueues(seed: LimitsSeed): Disposable {
  const defaults = { loadedBytes: undefined, ...defaultQueueLimits };
  const { lookAhead: runnableMax = defaults.runnableMax, loadedBytes, trials } = seed;
  Object.assign(defaultQueueLimits, { runnableMax, loadedBytes }, trials?.includes('parked') && parkingLimits);
  return { [Symbol.dispose]: () => Object.assign(defaultQueueLimits, defaults) };
}
