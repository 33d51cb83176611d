/**
 * The state of aggregate functions. The evaluator adds records to it, and the caller merges the states of different
 * jobs. As in SQL, null values are ignored, and every function except the counts is null if it has seen no value.
 */
import { DomainError } from '@fleetmq/shared';
import { addFrequency, estimateDistinct, type Frequencies, percentileOf, trimHashes } from './frequencies.ts';
import { queryLimits } from './limits.ts';
import { round } from './round.ts';

export const aggregateFunctions = [
  'count',
  'sum',
  'min',
  'max',
  'avg',
  'count_distinct',
  'approx_count_distinct',
  'median',
  'percentile',
  'approx_percentile',
] as const;
export type AggregateFunction = (typeof aggregateFunctions)[number];

export interface Aggregate {
  readonly name: AggregateFunction;
  /** The second argument of a percentile, from 0 to 1. */
  readonly fraction?: number;
  /** The decimal places of a `round()` around the function. */
  readonly places?: number;
}

export type Scalar = null | boolean | number | bigint | string;

export interface Accumulator {
  count: number;
  /** The exact sum of the integers. It becomes a bigint when a double can no longer hold it. */
  integers: number | bigint;
  /** The sum of all other numbers. */
  doubles: number;
  extreme: Scalar;
  /** What a distinct count or a percentile has seen. */
  values: Frequencies | undefined;
}

/** Records that gave the same types to the `min` and `max` of a group. */
export interface Candidates {
  records: number;
  /** The position of the first. */
  readonly first: string;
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
  /** The records that `min` or `max` may yet have to leave out, by the types of their values. */
  candidates?: Map<string, Candidates>;
}

export function emptyAccumulator(): Accumulator {
  return { count: 0, integers: 0, doubles: 0, extreme: null, values: undefined };
}

export function addNumber(accumulator: Accumulator, value: number | bigint): void {
  accumulator.count++;
  if (typeof value === 'number' && !Number.isSafeInteger(value)) accumulator.doubles += value;
  else accumulator.integers = exactSum(accumulator.integers, value);
}

export function addValue(accumulator: Accumulator, value: string | number): void {
  accumulator.count++;
  accumulator.values ??= { counts: new Map(), bytes: 0 };
  addFrequency(accumulator.values, value, 1);
}

/** Among values of different types, `min` and `max` keep the type with the highest precedence, which is one digit. */
export function precedenceOf(value: Scalar): number {
  if (value === null) return 0;
  if (typeof value === 'boolean') return 1;
  return typeof value === 'string' ? 2 : 3;
}

export function addExtreme(accumulator: Accumulator, name: AggregateFunction, value: Scalar): void {
  if (value === null) return;
  const direction = name === 'min' ? -1 : 1;
  const { extreme } = accumulator;
  const lead = precedenceOf(value) - precedenceOf(extreme) || direction * compareScalars(value, extreme);
  if (lead > 0) accumulator.extreme = value;
}

export function mergeAccumulator(target: Accumulator, name: AggregateFunction, source: Accumulator): void {
  target.count += source.count;
  target.integers = exactSum(target.integers, source.integers);
  target.doubles += source.doubles;
  addExtreme(target, name, source.extreme);
  if (source.values === undefined) return;
  target.values ??= { counts: new Map(), bytes: 0 };
  for (const [value, count] of source.values.counts) addFrequency(target.values, value, count);
  if (name === 'approx_count_distinct') trimHashes(target.values);
}

export function resultOf(aggregate: Aggregate, accumulator: Accumulator): Scalar {
  const result = unroundedResultOf(aggregate, accumulator);
  const isNumber = typeof result === 'number' || typeof result === 'bigint';
  return isNumber && aggregate.places !== undefined ? round(result, aggregate.places) : result;
}

function unroundedResultOf({ name, fraction = 0.5 }: Aggregate, accumulator: Accumulator): Scalar {
  const { count, integers, doubles, extreme, values } = accumulator;
  if (name === 'count') return count;
  if (name === 'count_distinct') return values?.counts.size ?? 0;
  if (name === 'approx_count_distinct') return values === undefined ? 0 : estimateDistinct(values);
  if (name === 'min' || name === 'max') return extreme;
  if (count === 0) return null;
  if (values !== undefined) return percentileOf(values, count, fraction);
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
