/** Estimates from readings of a group's lag whether, and when, the group will catch up. */
import { sum } from '../format.ts';

export interface LagSample {
  readonly atMs: number;
  readonly lag: number;
  readonly hasMembers: boolean;
}

export type Trend =
  | { readonly kind: 'measuring' | 'caught up' | 'steady' }
  | { readonly kind: 'growing'; readonly perSecond: number }
  | { readonly kind: 'shrinking'; readonly perSecond: number; readonly catchUpMs: number };

/** Only recent samples describe what the consumers are doing now. */
const trendSpanMs = 60_000;
/** This many samples are used even if they span longer, as they do on a large cluster, and are needed to call a lag steady. */
const enoughSamples = 8;

/**
 * Fits a line by least squares. Periodic commits make the lag a sawtooth, so a slope counts only if it is at least three times
 * its standard error.
 */
export function trendOf(all: readonly LagSample[]): Trend {
  const last = all.at(-1);
  if (last?.lag === 0) return { kind: 'caught up' };
  // How the lag moved while consumers ran says nothing about the time after they left, and the reverse.
  const alike = all.slice(all.findLastIndex(({ hasMembers }) => hasMembers !== last?.hasMembers) + 1);
  const samples = alike.filter(
    ({ atMs }, index) => index >= alike.length - enoughSamples || (last as LagSample).atMs - atMs <= trendSpanMs,
  );
  if (last === undefined || samples.length < 4) return { kind: 'measuring' };
  const centered = (values: number[]): number[] => {
    const mean = sum(values) / values.length;
    return values.map((value) => value - mean);
  };
  const seconds = centered(samples.map(({ atMs }) => (atMs - last.atMs) / 1000));
  const lags = centered(samples.map(({ lag }) => lag));
  const spread = sum(seconds.map((time) => time ** 2));
  const slope = sum(seconds.map((time, index) => time * (lags[index] as number))) / spread;
  const residuals = sum(seconds.map((time, index) => ((lags[index] as number) - slope * time) ** 2));
  const standardError = Math.sqrt(residuals / (samples.length - 2) / spread);
  if (!(Math.abs(slope) > 3 * standardError)) return { kind: samples.length < enoughSamples ? 'measuring' : 'steady' };
  if (slope > 0) return { kind: 'growing', perSecond: slope };
  return { kind: 'shrinking', perSecond: -slope, catchUpMs: (1000 * last.lag) / -slope };
}

/** Returns the samples with one more, keeping the newest `countMax`. An unknown lag adds none. */
export function withSample(
  samples: readonly LagSample[],
  atMs: number,
  { lag, memberCount }: { readonly lag?: bigint | undefined; readonly memberCount: number },
  countMax: number,
): readonly LagSample[] {
  return lag === undefined
    ? samples
    : [...samples.slice(1 - countMax), { atMs, lag: Number(lag), hasMembers: memberCount > 0 }];
}
