/** The results of validating a query: its shape, or the error for an invalid expression. */
import type { ExpressionError, QueryStarted } from '@fleetmq/gen/streaming/stream';
import { DomainError, recognizeAcrossCopies } from '@fleetmq/shared';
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
recognizeAcrossCopies(InvalidExpressionError, 'InvalidExpressionError');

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
