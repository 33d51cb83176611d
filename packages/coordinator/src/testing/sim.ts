/** The coordinator classes that mutants patch. Only `@fleetmq/simulator` imports this. */
export { ClassicChange } from '../classic/change.ts';
export { ClassicGroups } from '../classic/groups.ts';
export { ConsumerGroups } from '../consumer/groups.ts';
export { GroupChange } from '../group-change.ts';
export { EvictedIds } from '../queues/evicted-ids.ts';
export { JobTable } from '../queues/job-table.ts';
export { Paging } from '../queues/paging.ts';
export { RateWindow } from '../queues/rate-window.ts';
export { attachmentKind } from '../queues/record-codec.ts';
export { Results } from '../queues/results.ts';
export { Schedule } from '../queues/schedule.ts';
export { Timetable } from '../queues/timetable.ts';
export { Sessions } from '../sessions.ts';
