/** The rows of a query. Cells arrive as JSON text, and are parsed without rounding any integer. */
import type { QueryRow as WireRow } from '@fleetmq/gen/streaming/stream';
import { replaceJsonNumbers, toOffset } from '@fleetmq/shared';

/** A column of a query's rows. */
export interface QueryColumn {
  /** The name after `as`, or else the text of the expression. */
  readonly name: string;
  /** Whether the column identifies the group: the window or a `groupBy` entry. */
  readonly isKey: boolean;
}

/** A result of a query that has `select`, `groupBy` or `windowMs`. */
export interface QueryRow<Values = Record<string, unknown>> {
  /**
   * The values by column name. An integer that a number cannot hold exactly is a bigint. Timestamps are RFC 3339
   * strings, bytes are base64 strings, and an expression that failed is null.
   */
  readonly values: Values;
  /** The same values as JSON text, in the order of the query's `columns`. */
  readonly cells: readonly string[];
  /** Identifies the row's group or record. A row replaces any earlier row with the same ID. */
  readonly id: string;
  /**
   * With `follow` and `windowMs`: the gateway has dropped this window to make room for newer ones, so the row is final.
   */
  readonly isClosed: boolean;
  /** The record that the row was computed from. Undefined in an aggregate. */
  readonly source: { readonly topic: string; readonly partition: number; readonly offset: number } | undefined;
}

export function toRow(
  { cells, key, closed, topicPartition, offset }: WireRow,
  columns: readonly QueryColumn[],
): QueryRow {
  const source = topicPartition && {
    topic: topicPartition.topic,
    partition: topicPartition.partition,
    offset: toOffset(offset),
  };
  return {
    values: Object.fromEntries(columns.map(({ name }, index) => [name, parseCell(cells[index] as string)])),
    cells,
    id: source === undefined ? key : `${source.topic}/${source.partition}/${source.offset}`,
    isClosed: closed,
    source,
  };
}

/** Keeps wide integers exact by replacing each number with its index in a list. */
function parseCell(json: string): unknown {
  if (!/\d{16}/.test(json)) return JSON.parse(json);
  const numbers: (number | bigint)[] = [];
  const indexed = replaceJsonNumbers(json, (token) => {
    const isWide = /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
    return `${numbers.push(isWide ? BigInt(token) : Number(token)) - 1}`;
  });
  return JSON.parse(indexed, (_name, value) => (typeof value === 'number' ? numbers[value] : value));
}
