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

/**
 * Returns a confidence interval of at least 95% for the median of independent samples from any distribution, or
 * undefined if there are fewer than six. The number of samples below the true median is binomial, so the limits are the
 * samples at the ranks that leave at most 2.5% of that distribution in each tail: the 10th and the 21st of 30.
 */
export function medianInterval(values: readonly number[]): readonly [low: number, high: number] | undefined {
  const sorted = [...values].sort((one, other) => one - other);
  const count = sorted.length;
  // The logarithm of the probability that exactly `rank` samples are below the median. It would underflow otherwise.
  let logProbability = -count * Math.LN2;
  let rank = 0;
  for (let tail = Math.exp(logProbability); tail <= 0.025; tail += Math.exp(logProbability)) {
    logProbability += Math.log((count - rank) / (rank + 1));
    rank++;
  }
  return rank === 0 ? undefined : [sorted[rank - 1] as number, sorted[count - rank] as number];
}
