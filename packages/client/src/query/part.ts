/** The query code that is loaded on demand: see `rpc/parts.ts`. */
export { StreamingService } from '@fleetmq/gen/streaming/stream';
export { QueryRun } from './query-run.ts';
export { readEvents } from './read-events.ts';
export { validateQuery } from './validate.ts';
export { decodeQueryPart, encodeOpenQuery } from './wire.ts';
