/** The parts of the core that mutants patch. Only `@fleetmq/simulator` may use these exports. */
export { RaftLog } from '../log.ts';
export { ReadQueue } from '../read-queue.ts';
export { Tracker } from '../tracker.ts';
export { Unstable } from '../unstable.ts';
