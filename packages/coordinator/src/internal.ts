/** Internal to FleetMQ's own packages. Any release may change or remove these names. */

export { isIdleGroupRecord } from './idle-records.ts';
export { limitWait } from './queues/delays.ts';
export { replayedBytesMax } from './queues/memory.ts';
export type { JobRules } from './queues/new-job.ts';
export { rankOf } from './queues/order.ts';
export { allStatuses, hasStatus, jobsWithStatus } from './queues/overview.ts';
export { cursorsSlot } from './queues/record-codec.ts';
export type { JobResult, ResultCursor } from './queues/results.ts';
export { QueueCopy } from './queues/snapshot.ts';
export { PageFault } from './queues/table-page.ts';
export type { Throughput } from './queues/tally.ts';
export { UnfinishedRuns, unfinishedRunsOf } from './queues/unfinished-runs.ts';
export { updatedValueOf } from './queues/updated-values.ts';
export { isFinished } from './queues/values.ts';
