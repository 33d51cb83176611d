/** The order of the values in a query's rows. */

const ranks: Readonly<Record<string, number>> = { boolean: 1, number: 2, bigint: 2, string: 3 };

/**
 * Orders two values of a row, for `sort`: null, then booleans, numbers and bigints, strings, and last lists and
 * objects, which count as equal.
 *
 * @example
 * rows.sort((a, b) => compareValues(b.values.total, a.values.total));
 */
export function compareValues(a: unknown, b: unknown): number {
  const [rankA, rankB] = [a, b].map((value) => (value === null ? 0 : (ranks[typeof value] ?? 4))) as [number, number];
  if (rankA !== rankB || rankA === 4) return rankA - rankB;
  return Number((a as number) > (b as number)) - Number((a as number) < (b as number));
}
