import type { Clock } from '@fleetmq/shared';
import { runJob } from './engine/run-job.ts';
import type { Evaluator } from './jobs.ts';

/** Evaluates in the calling thread, with no deadline and no memory limit. It is only for simulations and tests. */
export function inlineEvaluator(clock: Pick<Clock, 'monotonicMs'>): Evaluator {
  return { run: async (name, input) => runJob(name, input, clock) };
}
