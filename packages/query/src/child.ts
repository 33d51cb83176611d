/** The entry point of a ProcessEvaluator's child. */
import { serveJobs } from '@fleetmq/shared/runtime/job-process';
import { runJob } from './engine/run-job.ts';
import { ExpressionError } from './expression-error.ts';
import type { ChildJobs, Jobs } from './jobs.ts';

const clock = { monotonicMs: () => performance.now() };

serveJobs<ChildJobs>((name, input) => {
  try {
    return { result: runJob<keyof Jobs>(name, input, clock) };
  } catch (error) {
    if (error instanceof ExpressionError) return { invalid: error.position };
    throw error;
  }
});
