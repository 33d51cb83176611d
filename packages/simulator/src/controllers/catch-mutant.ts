/** Runs seeds of the controllers scenario with a mutant until the failure that it names occurs. */
import { type CatchOptions, type CatchResult, searchSeeds } from '../mutants/catch.ts';
import type { Mutant } from '../mutants/mutant.ts';
import { runControllers } from './run.ts';

export function catchMutant(mutant: Mutant, options: CatchOptions): Promise<CatchResult> {
  const { twists = {}, fixed } = mutant;
  return searchSeeds(mutant, options, (seed) => runControllers({ seed, twists, fixed }));
}
