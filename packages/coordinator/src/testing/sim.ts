/** The coordinator classes that mutants patch. Only `@fleetmq/simulator` imports this. */
export { ClassicChange } from '../groups/classic/change.ts';
export { ClassicGroups } from '../groups/classic/groups.ts';
export { ConsumerGroups } from '../groups/consumer/groups.ts';
export { GroupChange } from '../groups/group-change.ts';
export { Sessions } from '../groups/sessions.ts';
export { EvictedIds } from '../queues/evicted-ids.ts';
export { JobTable } from '../queues/job-table.ts';
export { Paging } from '../queues/paging.ts';
export { RateWindow } from '../queues/rate-window.ts';
export { attachmentKind } from '../queues/record-codec.ts';
export { Results } from '../queues/results.ts';
export { Scheduler } from '../queues/schedule.ts';
export { Timetable } from '../queues/timetable.ts';
