/** Formats the result of a mutant's search for people. */
import type { MutantDone } from '../tasks.ts';

export function describeMutant(
  { task, caught, otherFailures, controlFailure, seedsRun, seconds }: MutantDone,
  verbose: boolean,
): string {
  const verdict =
    caught === undefined ? 'NOT CAUGHT' : `seed ${caught.seed}, ${caught.failure.kind}: ${caught.failure.name}`;
  const seeds = `${seedsRun} ${seedsRun === 1 ? 'seed ' : 'seeds'}`;
  const lines = [`${task.name.padEnd(44)} ${seeds.padStart(10)} ${seconds.toFixed(0).padStart(5)} s  ${verdict}`];
  if (caught === undefined) {
    for (const [name, found] of Map.groupBy(otherFailures, ({ failure }) => `${failure.kind}: ${failure.name}`)) {
      lines.push(`  ${found.length} failed with ${name}; seed ${found[0]?.seed}: ${found[0]?.failure.text}`);
    }
    if (controlFailure !== undefined) {
      const { seed, failure } = controlFailure;
      lines.push(`  its script fails without the mutant; seed ${seed}: ${failure.name}: ${failure.text}`);
    }
    lines.push(`  replay: npm run sim -- --scenario ${task.scenario} --mutants ${task.name} --from ${task.from}`);
  } else if (verbose) {
    lines.push(`  ${caught.failure.text}`);
  }
  return lines.join('\n');
}
