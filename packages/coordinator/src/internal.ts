/** Internal to FleetMQ's own packages. Any release may change or remove these names. */
export type { JobRules } from './queues/new-job.ts';
export { rankOf } from './queues/schedule.ts';
export type { Throughput } from './queues/tally.ts';
export { UnfinishedRuns, unfinishedRunsOf } from './queues/unfinished-runs.ts';
export { isFinished } from './queues/values.ts';
