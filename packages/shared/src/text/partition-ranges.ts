/** Lists of partitions as people write them, such as `0-3,7`. */

/** Expands `3` or `0-5`. Returns undefined for any other text. */
export function parsePartitionRange(text: string): number[] | undefined {
  const range = /^(\d+)(?:-(\d+))?$/.exec(text);
  const first = Number(range?.[1]);
  const last = Number(range?.[2] ?? first);
  if (range === null || last < first || last >= 2 ** 31 || last - first >= 100_000) return undefined;
  return Array.from({ length: last - first + 1 }, (_, index) => first + index);
}

/** Returns `partition 3` or `partitions 0-3,7`. */
export function formatPartitionRanges(partitions: readonly number[]): string {
  const ranges: { first: number; last: number }[] = [];
  for (const partition of partitions) {
    const range = ranges.at(-1);
    if (range?.last === partition - 1) range.last = partition;
    else ranges.push({ first: partition, last: partition });
  }
  const list = ranges.map(({ first, last }) => (first === last ? first : `${first}-${last}`)).join(',');
  return `${partitions.length === 1 ? 'partition' : 'partitions'} ${list}`;
}
