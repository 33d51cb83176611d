/** Encodes and decodes the messages of queries and event feeds. */
import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import {
  type Event,
  EventSchema,
  OpenQueryRequestSchema,
  OpenQueryResponseSchema,
  type QueryResponse,
  type QuerySpecSchema,
  SubscriptionRequestSchema,
} from '@fleetmq/gen/streaming/stream';
import { DomainError, fromErrorResponse } from '@fleetmq/shared';
import { toDuration } from '../rpc/errors.ts';
import { isolationLevelOf, toStartPosition } from '../rpc/offsets.ts';
import { type EventsOptions, type QueryOptions, topicsOf } from './options.ts';
import { InvalidExpressionError } from './shape.ts';

/** The fields of a QuerySpec that differ between the streams of one query. */
export type Attempt = Pick<MessageInitShape<typeof QuerySpecSchema>, 'limit' | 'pageToken' | 'validateOnly'> & {
  readonly scanBytesMax: number | undefined;
  readonly timeMaxMs: number | undefined;
};

export function encodeOpenQuery(
  clientId: string,
  options: QueryOptions<unknown, unknown>,
  attempt: Attempt,
): Uint8Array {
  const { from, until, windowMs } = options;
  const { scanBytesMax = 0, timeMaxMs, ...fields } = attempt;
  const query = {
    ...fields,
    topics: topicsOf(options),
    filter: options.where ?? '',
    select: [...(options.select ?? [])],
    groupBy: [...(options.groupBy ?? [])],
    partitions: [...(options.partitions ?? [])],
    follow: options.follow ?? false,
    newestFirst: options.newestFirst ?? false,
    isolationLevel: isolationLevelOf(options.isolation ?? 'committed'),
    scanBytesMax: BigInt(scanBytesMax),
    ...(timeMaxMs !== undefined && { timeMax: toDuration(timeMaxMs) }),
    ...(windowMs !== undefined && { window: toDuration(windowMs) }),
    ...(from !== undefined && { start: toStartPosition(from) }),
    ...(until !== undefined && until !== 'end' && { until: toStartPosition(until) }),
  };
  return toBinary(OpenQueryRequestSchema, create(OpenQueryRequestSchema, { clientId, query }));
}

export type QueryPart = Exclude<QueryResponse['part'], { case: 'error' }>;

/**
 * Throws an error part. Once a query has started, its failure is final: the gateway has already retried what it could.
 */
export function decodeQueryPart(bytes: Uint8Array, hasStarted: boolean): QueryPart {
  const { part = { case: undefined }, expressionError } = fromBinary(OpenQueryResponseSchema, bytes).part ?? {};
  if (part.case !== 'error') return part;
  const error = fromErrorResponse(part.value);
  if (expressionError !== undefined) throw new InvalidExpressionError(error.message, expressionError);
  throw hasStarted ? new DomainError(error.code, error.message, { retriable: false, outcomeUnknown: false }) : error;
}

export function encodeSubscription(
  clientId: string,
  options: EventsOptions<unknown, unknown>,
  cursor: Uint8Array,
): Uint8Array {
  const { where = '', from, cluster = [], recordsPerSecondMax = 0, isolation = 'committed' } = options;
  const request = create(SubscriptionRequestSchema, {
    clientId,
    topics: topicsOf(options),
    partitions: [...(options.partitions ?? [])],
    filter: where,
    clusterEvents: [...cluster],
    recordsPerSecondMax,
    isolationLevel: isolationLevelOf(isolation),
    cursor,
    ...(from !== undefined && { start: toStartPosition(from) }),
  });
  return toBinary(SubscriptionRequestSchema, request);
}

export function decodeEvent(bytes: Uint8Array): Event {
  return fromBinary(EventSchema, bytes);
}
