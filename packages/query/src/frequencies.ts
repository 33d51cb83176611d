/**
 * How often each value has occurred, which is the state of distinct counts and percentiles. Results never depend on the
 * order of the records, or on how they were divided among jobs.
 *
 * The distinct estimate keeps the k smallest hashes (Beyer et al., "On Synopses for Distinct-Value Estimation Under
 * Multiset Operations", 2007).
 */
export interface Frequencies {
  readonly counts: Map<string | number, number>;
  /** The approximate memory of `counts`. */
  bytes: number;
}

const entryBytes = 48;
/** The standard error of the estimate is 1 / sqrt(k), or 1.6%. */
const hashesKept = 4_096;

export function addFrequency(frequencies: Frequencies, value: string | number, count: number): void {
  const known = frequencies.counts.get(value);
  if (known === undefined) frequencies.bytes += entryBytes + (typeof value === 'string' ? 16 + 2 * value.length : 0);
  frequencies.counts.set(value, (known ?? 0) + count);
}

/** Drops the hashes that the estimate does not need. Waiting until there are twice as many saves most of the sorting. */
export function trimHashes(hashes: Frequencies): void {
  if (hashes.counts.size <= 2 * hashesKept) return;
  for (const hash of sortedValues(hashes).subarray(hashesKept)) hashes.counts.delete(hash);
  hashes.bytes = entryBytes * hashesKept;
}

/** The hashes are uniform between 0 and 1. */
export function estimateDistinct(hashes: Frequencies): number {
  if (hashes.counts.size < hashesKept) return hashes.counts.size;
  return Math.round((hashesKept - 1) / (sortedValues(hashes)[hashesKept - 1] as number));
}

/** Interpolates between the two nearest of `total` numbers, as SQL's `percentile_cont` does. */
export function percentileOf(numbers: Frequencies, total: number, fraction: number): number {
  const rank = fraction * (total - 1);
  let seen = 0;
  let lower: number | undefined;
  for (const value of sortedValues(numbers)) {
    seen += numbers.counts.get(value) as number;
    if (seen > Math.floor(rank)) lower ??= value;
    if (lower !== undefined && seen > Math.ceil(rank)) return lower + (value - lower) * (rank - Math.floor(rank));
  }
  return Number.NaN;
}

function sortedValues({ counts }: Frequencies): Float64Array {
  return Float64Array.from(counts.keys() as Iterable<number>).sort();
}
