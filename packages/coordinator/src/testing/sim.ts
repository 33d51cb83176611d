/** The coordinator classes that mutants patch. Only `@fleetmq/simulator` imports this. */
export { ClassicChange } from '../groups/classic/change.ts';
export { ClassicGroups } from '../groups/classic/groups.ts';
export { ConsumerGroups } from '../groups/consumer/groups.ts';
export { GroupChange } from '../groups/group-change.ts';
export { Sessions } from '../groups/sessions.ts';
export { EvictedIds } from '../queues/paging/evicted-ids.ts';
export { Paging } from '../queues/paging/paging.ts';
export { Timetable } from '../queues/recurring/timetable.ts';
export { Results } from '../queues/results/results.ts';
export { RateWindow } from '../queues/scheduling/rate-window.ts';
export { Scheduler as Schedule } from '../queues/scheduling/scheduler.ts';
export { JobTable } from '../queues/storage/job-table.ts';
export { attachmentKind } from '../queues/storage/record-codec.ts';
