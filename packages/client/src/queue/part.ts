/** The queue code that is loaded on demand: see `parts/loader.ts`. */

export { common } from '../parts/common.ts';
export { JobCalls } from './job-calls.ts';
export { startWorker } from './start-worker.ts';
