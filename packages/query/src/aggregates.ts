/**
 * The state of aggregate functions. The evaluator adds records to it, and the caller merges the states of different
 * jobs. As in SQL, null values are ignored, and every function except `count` is null if it has seen no value.
 */
import { DomainError } from '@fleetmq/shared';
import { queryLimits } from './limits.ts';

export const aggregateFunctions = ['count', 'sum', 'min', 'max', 'avg'] as const;
export type AggregateFunction = (typeof aggregateFunctions)[number];

export type Scalar = null | boolean | number | bigint | string;

export interface Accumulator {
  count: number;
  /** The exact sum of the integers. It becomes a bigint when a double can no longer hold it. */
  integers: number | bigint;
  /** The sum of all other numbers. */
  doubles: number;
  extreme: Scalar;
}

export interface Group {
  /** `cells` as a JSON array. */
  readonly key: string;
  /** The start of the group's window, or 0 without one. */
  readonly windowStartMs: number;
  /** The window and the `group_by` values, as JSON texts. */
  readonly cells: readonly string[];
  /** The same values in a form that can be sorted. */
  readonly order: readonly Scalar[];
  readonly accumulators: readonly Accumulator[];
  records: number;
}

export function emptyAccumulator(): Accumulator {
  return { count: 0, integers: 0, doubles: 0, extreme: null };
}

export function addNumber(accumulator: Accumulator, value: number | bigint): void {
  accumulator.count++;
  if (typeof value === 'number' && !Number.isSafeInteger(value)) accumulator.doubles += value;
  else accumulator.integers = exactSum(accumulator.integers, value);
}

export function addExtreme(accumulator: Accumulator, name: AggregateFunction, value: Scalar): void {
  if (value === null) return;
  const direction = name === 'min' ? -1 : 1;
  const { extreme } = accumulator;
  if (extreme === null || direction * compareScalars(value, extreme) > 0) accumulator.extreme = value;
}

export function mergeAccumulator(target: Accumulator, name: AggregateFunction, source: Accumulator): void {
  target.count += source.count;
  target.integers = exactSum(target.integers, source.integers);
  target.doubles += source.doubles;
  addExtreme(target, name, source.extreme);
}

export function resultOf(name: AggregateFunction, { count, integers, doubles, extreme }: Accumulator): Scalar {
  if (name === 'count') return count;
  if (name === 'min' || name === 'max') return extreme;
  if (count === 0) return null;
  const sum = doubles === 0 ? integers : Number(integers) + doubles;
  return name === 'sum' ? sum : Number(sum) / count;
}

/** Returns the number of characters that a group holds. Throws LIMIT_EXCEEDED if there are too many. */
export function checkedLength({ key, accumulators }: Group): number {
  let length = key.length;
  for (const { extreme } of accumulators) if (typeof extreme === 'string') length += extreme.length;
  if (length <= queryLimits.groupLength) return length;
  const limit = `${length} characters, but the limit is ${queryLimits.groupLength}`;
  throw limitExceeded(`the group_by, min and max values of one group have ${limit}: use shorter values`);
}

/** A limit that the same query would exceed again. */
export function limitExceeded(message: string): DomainError {
  return new DomainError('LIMIT_EXCEEDED', message, { retriable: false });
}

/** A total order: null, booleans, numbers, then strings. */
export function compareScalars(left: Scalar, right: Scalar): number {
  const difference = rankOf(left) - rankOf(right);
  if (difference !== 0 || left === null || right === null) return difference;
  return left < right ? -1 : Number(left > right);
}

/** JSON has no NaN or infinities, so they become strings, as in the JSON form of protobuf. */
export function scalarToJson(value: Scalar): string {
  if (typeof value === 'string') return JSON.stringify(value);
  return typeof value === 'number' && !Number.isFinite(value) ? `"${value}"` : String(value);
}

function rankOf(value: Scalar): number {
  if (value === null) return 0;
  if (typeof value === 'boolean') return 1;
  if (typeof value === 'string') return 4;
  return Number.isNaN(value) ? 3 : 2;
}

function exactSum(left: number | bigint, right: number | bigint): number | bigint {
  if (typeof left === 'number' && typeof right === 'number' && Number.isSafeInteger(left + right)) return left + right;
  return BigInt(left) + BigInt(right);
}
