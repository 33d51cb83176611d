/** The figures of a run: how often each fault fired, and how long changes were unavailable. */
import type { FaultKind } from './faults.ts';

export interface Spread {
  readonly count: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

export class Measures {
  readonly #fired = new Map<FaultKind, number>();
  readonly #outages = new Map<string, number[]>();
  readonly #recoveries: number[] = [];

  fired(kind: FaultKind): void {
    this.#fired.set(kind, (this.#fired.get(kind) ?? 0) + 1);
  }

  /** Records the longest time without an acknowledged change after the leader was hit. */
  outage(what: string, tookMs: number): void {
    this.#outages.set(what, [...(this.#outages.get(what) ?? []), tookMs]);
  }

  /** Records the time from the end of a fault to the next acknowledged change. */
  recovered(tookMs: number): void {
    this.#recoveries.push(tookMs);
  }

  faults(): Readonly<Record<string, number>> {
    return Object.fromEntries([...this.#fired].sort(([left], [right]) => (left < right ? -1 : 1)));
  }

  /** Returns the outage times in ms, for each kind of leader fault and overall. */
  outages(): Readonly<Record<string, Spread>> {
    const sorted = [...this.#outages].sort(([left], [right]) => (left < right ? -1 : 1));
    const each = sorted.map(([what, values]) => [what, spreadOf(values)] as const);
    const all = [...this.#outages.values()].flat();
    return Object.fromEntries(all.length === 0 ? [] : [...each, ['all', spreadOf(all)]]);
  }

  recoveries(): Spread {
    return spreadOf(this.#recoveries);
  }
}

/** Computes nearest-rank percentiles. Returns zeros if there are no values. */
export function spreadOf(values: readonly number[]): Spread {
  const sorted = values.toSorted((left, right) => left - right);
  const at = (share: number): number => sorted[Math.max(0, Math.ceil(share * sorted.length) - 1)] ?? 0;
  return { count: sorted.length, p50: at(0.5), p99: at(0.99), max: at(1) };
}

/** Returns the longest gap between ascending times that overlaps the interval, ignoring any part before `fromMs`. */
export function longestGap(momentsMs: readonly number[], { fromMs, toMs }: { fromMs: number; toMs: number }): number {
  const within = momentsMs.filter((each) => each > fromMs && each <= toMs);
  const next = momentsMs.find((each) => each > toMs);
  const ends = next === undefined ? within : [...within, next];
  return Math.max(0, ...ends.map((each, position) => each - (ends[position - 1] ?? fromMs)));
}
