/** Means, medians, quantiles and confidence intervals of samples that fit in memory. */

export function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** Returns the middle value, the mean of the two middle values, or NaN if there are no values. */
export function median(values: readonly number[]): number {
  const sorted = [...values].sort((one, other) => one - other);
  const middle = (sorted.length - 1) / 2;
  return ((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? Number.NaN)) / 2;
}

/** Returns the sample at the fraction `share` of the sorted values, or NaN if there are none. */
export function quantile(values: readonly number[], share: number): number {
  const sorted = [...values].sort((one, other) => one - other);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? Number.NaN;
}

/** A median with its confidence interval. */
export interface Estimate {
  readonly median: number;
  readonly low: number;
  readonly high: number;
}

/** With fewer samples, not even their range is a 95% confidence interval. */
export const samplesMin = 6;

/**
 * The probability that an interval may leave in each tail. A fixed number of samples would allow 2.5%, but rounds stop
 * when their interval is narrow (rounds.ts), which favors intervals that miss. With this value, 95% of them still hold.
 */
const tailMax = 0.016;

/**
 * Returns the median of independent samples from any distribution, with the sign test's 95% confidence interval. The
 * number of samples below the true median is binomial, so the limits are the samples at the ranks that leave at most
 * `tailMax` of that distribution in each tail. With fewer than `samplesMin`, they are the lowest and the highest.
 */
export function estimateOf(values: readonly number[]): Estimate {
  const sorted = [...values].sort((one, other) => one - other);
  const count = sorted.length;
  // The logarithm of the probability that exactly `rank` samples are below the median. It would underflow otherwise.
  let logProbability = -count * Math.LN2;
  let rank = 0;
  for (let tail = Math.exp(logProbability); tail <= tailMax; tail += Math.exp(logProbability)) {
    logProbability += Math.log((count - rank) / (rank + 1));
    rank++;
  }
  const outside = Math.max(0, rank - 1);
  return { median: median(sorted), low: sorted[outside] ?? Number.NaN, high: sorted.at(-1 - outside) ?? Number.NaN };
}

/** The probability that the true median is between the lowest and the highest of `count` samples. */
export function rangeConfidence(count: number): number {
  return 1 - 2 ** (1 - count);
}
