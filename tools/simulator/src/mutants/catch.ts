/**
 * Applies a mutant in this process and runs seeds until one fails in the way that the mutant names. Any other failure
 * proves nothing about the check under test: a mutant that merely breaks the code would crash every seed.
 * Neither does a script that fails without the mutant, so the seed that catches a scripted mutant runs again without it.
 */
import type { Failure } from '../failure.ts';
import type { RunResult } from '../run-result.ts';
import type { MutantBase } from './mutant.ts';

export interface CatchOptions {
  readonly from: number;
  readonly seedsMax: number;
  readonly hasTime: () => boolean;
}

export interface SeedFailure {
  readonly seed: number;
  readonly failure: Failure;
}

export interface CatchResult {
  /** Undefined if no seed produced the named failure. */
  readonly caught: SeedFailure | undefined;
  /** The seeds that failed in another way. */
  readonly otherFailures: readonly SeedFailure[];
  readonly seedsRun: number;
  /** How the mutant's script failed on the unmutated product. The mutant then counts as not caught. */
  readonly controlFailure?: SeedFailure;
}

type RunSeed = (seed: number) => Promise<Pick<RunResult, 'failure'>>;

/** The search stops after this many other failures, because the mutant or its `caughtBy` is then out of date. */
const otherFailuresMax = 100;

/** `control` runs a seed without the mutant's twists, and is called once its patches are undone. */
export async function searchSeeds(
  mutant: Pick<MutantBase, 'apply' | 'caughtBy'>,
  options: CatchOptions,
  run: RunSeed,
  control?: RunSeed,
): Promise<CatchResult> {
  const result = await searchMutated(mutant, options, run);
  if (result.caught === undefined || control === undefined) return result;
  const { seed } = result.caught;
  const { failure } = await control(seed);
  return failure === undefined ? result : { ...result, caught: undefined, controlFailure: { seed, failure } };
}

async function searchMutated(
  { apply, caughtBy }: Pick<MutantBase, 'apply' | 'caughtBy'>,
  { from, seedsMax, hasTime }: CatchOptions,
  run: RunSeed,
): Promise<CatchResult> {
  const otherFailures: SeedFailure[] = [];
  let seedsRun = 0;
  const undo = apply?.();
  try {
    while (seedsRun < seedsMax && otherFailures.length < otherFailuresMax && hasTime()) {
      const seed = from + seedsRun++;
      const { failure } = await run(seed);
      if (failure === undefined || failure.kind === 'generator') continue;
      if (isNamedBy(caughtBy, failure)) return { caught: { seed, failure }, otherFailures, seedsRun };
      otherFailures.push({ seed, failure });
    }
    return { caught: undefined, otherFailures, seedsRun };
  } finally {
    undo?.();
  }
}

function isNamedBy(caughtBy: MutantBase['caughtBy'], { kind, name, text }: Failure): boolean {
  if (typeof caughtBy === 'string') return kind !== 'crash' && name === caughtBy;
  return kind === 'crash' && caughtBy.crash.test(text);
}
