/** The query code that is loaded on demand: see `rpc/parts.ts`. */
export { QueryRun } from './query-run.ts';
export { readEvents } from './read-events.ts';
export { readQuery } from './read-query.ts';
export { validateQuery } from './validate.ts';
