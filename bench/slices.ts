/**
 * Measures a ratio in short slices that alternate between its sides, so that a change in the machine's speed affects
 * both sides of a pair. A round has six pairs, and figures.ts reports the median of the ratios of all pairs.
 *
 * One side must never pay for work that another has deferred. A slice therefore starts only when the servers of the
 * previous one are idle. That does not help against work that a timer or a shared buffer triggers later, so a case must
 * rule that out, or measure whole rounds instead.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Comparison } from './apps/app-case.ts';
import { totalCpuSeconds, writtenBytes } from './processes.ts';
import { inOrderOf } from './rounds.ts';
import { say } from './say.ts';
import { mean } from './statistics.ts';
import type { Target } from './targets/target.ts';

export interface Side<Figures> {
  readonly target: Pick<Target, 'processes'>;
  /** Runs the load for about `sliceSeconds`, and resolves when all of it has been acknowledged or read. */
  slice(): Promise<Figures>;
}

/** The figures of each side's slices. Those with the same index form a pair. */
type SlicesOf<Sides> = {
  -readonly [Index in keyof Sides]: Sides[Index] extends Side<infer Figures> ? Figures[] : never;
};

export const sliceSeconds = 0.25;
const slicesPerRound = 6;
/** CPU time is counted in ticks of 10 ms, and idle servers may use one of them in a window. */
const idle = { windowMs: 40, cpuSecondsMax: 0.015, timeoutMs: 5_000 };

/** Measures one round. `scale` changes the number of slices, which stays even so that the order is balanced. */
export async function alternate<const Sides extends readonly Side<unknown>[]>(
  scale: number,
  sides: Sides,
): Promise<SlicesOf<Sides>> {
  const passes = 2 * Math.ceil((scale * slicesPerRound) / 2);
  const measured = sides.map((side) => ({ side, slices: [] as unknown[] }));
  for (let pass = 0; pass < passes; pass++) {
    for (const { side, slices } of inOrderOf(pass, measured)) {
      slices.push(await side.slice());
      await untilIdle(side.target);
    }
  }
  return measured.map(({ slices }) => slices) as SlicesOf<Sides>;
}

/** Returns the figures of a round's comparison. The means include the rare slow slices that a median ignores. */
export function compareSlices(
  value: readonly number[],
  baseline: readonly number[],
): Pick<Comparison, 'value' | 'baseline' | 'slices'> {
  return { value: mean(value), baseline: mean(baseline), slices: { value, baseline } };
}

/**
 * Sizes each slice by the rate per second that `run` returned for the previous one. A bulk writer cannot stop at a
 * deadline instead, because it may have buffered several slices' worth of records by then.
 */
export function sizedByRate<Figures extends { readonly perSecond: number }>(
  firstCount: number,
  run: (count: number) => Promise<Figures>,
): () => Promise<Figures> {
  let count = firstCount;
  return async () => {
    const figures = await run(count);
    count = Math.ceil(figures.perSecond * sliceSeconds);
    return figures;
  };
}

/** A checkpoint mostly waits for the disk, so CPU time alone would miss it. A figure that is NaN counts as idle. */
export async function untilIdle({
  processes,
}: {
  readonly processes: readonly { readonly pid: number }[];
}): Promise<void> {
  const totalWritten = (): number => processes.reduce((sum, each) => sum + writtenBytes(each), 0);
  for (const endMs = performance.now() + idle.timeoutMs; performance.now() < endMs;) {
    const [cpuBefore, writtenBefore] = [totalCpuSeconds(processes), totalWritten()];
    await sleep(idle.windowMs);
    const isBusy = totalCpuSeconds(processes) - cpuBefore > idle.cpuSecondsMax || totalWritten() > writtenBefore;
    if (!isBusy) return;
  }
  say(`  the servers are still busy ${idle.timeoutMs} ms after their slice, which may slow the next one`);
}
