/** The queue code that is loaded on demand: see `rpc/parts.ts`. */

export { feedsOf } from '../watch/channel-link.ts';
export { JobCalls } from './job-calls.ts';
export { eventsOf, followJob } from './job-stream.ts';
export { startPrefixWorker } from './prefix/start-prefix-worker.ts';
export { ScheduleCalls } from './schedule-calls.ts';
export { startWorker } from './start-worker.ts';
