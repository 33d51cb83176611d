/**
 * Warms up a system with the loads that will be measured, and then chooses its fastest client for each. A JVM needs far
 * longer than the other servers, so it runs until it has levelled off, and the results keep the evidence.
 */
import { availableParallelism } from 'node:os';
import { formatCount } from './page.ts';
import { compilerSeconds } from './processes.ts';
import { say } from './say.ts';
import { mean } from './statistics.ts';
import type { Target } from './targets/target.ts';

/** One load, as a function that runs it once for each of the system's clients. */
export type Load<Figures> = readonly (() => Promise<Figures>)[];

/** One run of every load with every client. */
export interface Pass {
  /** When it ended, from the start of the warm-up. */
  readonly seconds: number;
  /** The geometric mean of the rates. */
  readonly perSecond: number;
  /** The fraction of the machine's CPU capacity that the JVMs' compiler threads used. */
  readonly compilerShare: number;
}

export interface WarmUpContext {
  /** Multiplies durations and record counts. The full size is 1. */
  readonly scale: number;
  /** Ends a JVM's warm-up sooner than the default if it has not levelled off. */
  readonly jvmSecondsMax?: number;
  readonly onJvmWarmUp?: (passes: readonly Pass[]) => void;
}

/** Several JVMs need longer, because their compilers share the cores. */
const jvmSeconds = (count: number, max = 120 + 60 * count): { min: number; max: number } => ({ min: 60, max });
const gainMax = 0.05;
const compilerShareMax = 0.05;

/** Returns the fastest client's function for each load. `seconds` is the least time for a server that is not a JVM. */
export async function warmUp<Figures extends { readonly perSecond: number }>(
  { scale, jvmSecondsMax, onJvmWarmUp }: WarmUpContext,
  { processes }: Pick<Target, 'processes'>,
  seconds: number,
  loads: readonly Load<Figures>[],
): Promise<(() => Promise<Figures>)[]> {
  const isJvm = compilerSeconds(processes) > 0;
  const { min, max } = isJvm ? jvmSeconds(processes.length, jvmSecondsMax) : { min: seconds, max: seconds };
  const rates = new Map(loads.flat().map((run) => [run, [] as number[]]));
  const passes: Pass[] = [];
  const startMs = performance.now();
  for (let elapsed = 0; elapsed <= scale * (hasLevelledOff(passes) ? min : max);) {
    const [passStart, compiledBefore] = [elapsed, compilerSeconds(processes)];
    for (const [run, own] of rates) own.push((await run()).perSecond);
    elapsed = (performance.now() - startMs) / 1000;
    const capacity = (elapsed - passStart) * availableParallelism();
    const compilerShare = Math.max(0, compilerSeconds(processes) - compiledBefore) / capacity;
    const perSecond = Math.exp(mean([...rates.values()].map((own) => Math.log(own.at(-1) as number))));
    passes.push({ seconds: elapsed, perSecond, compilerShare });
    const compilers = isJvm ? `, compilers ${formatCount(100 * compilerShare)}%` : '';
    say(`  warm-up after ${formatCount(elapsed)} s: ${formatCount(perSecond)}/s${compilers}`);
  }
  if (isJvm) onJvmWarmUp?.(passes);
  // The last passes alone are so noisy that they could give a system its slower client.
  const recentCount = Math.max(2, Math.ceil(passes.length / 2));
  const recentRate = (run: () => Promise<Figures>): number => mean(rates.get(run)?.slice(-recentCount) ?? []);
  return loads.map((load) => load.reduce((best, run) => (recentRate(run) > recentRate(best) ? run : best)));
}

/**
 * Rates alone are too noisy to decide by, and can stall while the compilers still take a core. The compilers work in bursts, so
 * one quiet pass is not enough either.
 */
export function hasLevelledOff(passes: readonly Pass[]): boolean {
  if (passes.length < 3) return false;
  const last = passes.at(-1) as Pass;
  const earlier = mean(passes.slice(-3, -1).map(({ perSecond }) => perSecond));
  const compilerShare = mean(passes.slice(-3).map((pass) => pass.compilerShare));
  return last.perSecond <= earlier * (1 + gainMax) && compilerShare <= compilerShareMax;
}
