/** Encodes and decodes OpenQuery, which Node and browsers both use. */
import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import {
  type ExpressionError,
  OpenQueryRequestSchema,
  OpenQueryResponseSchema,
  type QueryResponse,
  type QuerySpecSchema,
  type QueryStarted,
} from '@fleetmq/gen/streaming/stream';
import { DomainError, fromErrorResponse } from '@fleetmq/shared';
import { isolationLevelOf, toStartPosition } from '../offsets.ts';
import { toDuration } from '../rpc/errors.ts';
import { type QueryOptions, topicsOf } from './options.ts';
import type { QueryColumn } from './row.ts';

/**
 * An INVALID_REQUEST for a mistake in an expression. Its message shows the expression with a marker under the mistake.
 */
export class InvalidExpressionError extends DomainError {
  /** The option that has the mistake. */
  readonly option: 'where' | 'select' | 'groupBy';
  /** The index of the entry in `select` or `groupBy`, or 0 for `where`. */
  readonly index: number;
  /** The mistake is `expression.slice(start, end)`. */
  readonly start: number;
  readonly end: number;
  /** What is wrong, without the expression or a marker. */
  readonly reason: string;

  constructor(message: string, { field, index, start, end, reason }: ExpressionError) {
    super('INVALID_REQUEST', message);
    this.option = ({ select: 'select', group_by: 'groupBy' } as const)[field] ?? 'where';
    this.index = index;
    this.start = start;
    this.end = end;
    this.reason = reason;
  }
}

/** What a valid query returns. */
export interface QueryShape {
  /** The columns of its rows, or none if it returns records. */
  readonly columns: readonly QueryColumn[];
  /** Whether it returns one row per group. */
  readonly isAggregate: boolean;
}

export function toShape({ columns, aggregate }: QueryStarted): QueryShape {
  return { columns: columns.map(({ name, isKey }) => ({ name, isKey })), isAggregate: aggregate };
}

/** The fields of a QuerySpec that differ between the streams of one query. */
type Attempt = Pick<MessageInitShape<typeof QuerySpecSchema>, 'limit' | 'pageToken' | 'validateOnly'> & {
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
