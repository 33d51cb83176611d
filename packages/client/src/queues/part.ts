/** The queue code that is loaded on demand: see `rpc/parts.ts`. */

export { JobCalls } from './job-calls.ts';
export { startWorker } from './start-worker.ts';
