/** The consumer code that is loaded on demand: see `rpc/parts.ts`. */
export { DeadLetters } from './groups/dead-letters.ts';
export { RecordRunner } from './groups/record-runner.ts';
export { laneOf, workOn } from './groups/work-on.ts';
