/** The query code that is loaded on demand: see `rpc/parts.ts`. */
export { StreamingService } from '@fleetmq/gen/streaming/stream';
export { QueryRun } from './query-run.ts';
export { validateQuery } from './validate.ts';
export { decodeEvent, decodeQueryPart, encodeOpenQuery, encodeSubscription } from './wire.ts';
