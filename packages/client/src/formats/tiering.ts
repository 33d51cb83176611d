/** Describes the problems of tiered storage for the command line and the console. */
import type { PartitionListing } from '../rpc/offsets.ts';
import { countOf } from './quantities.ts';

const problemsShown = 5;

/** Returns a line for each distinct problem of a topic's partitions. The lines follow the words "tiered storage". */
export function describeTieringProblems(
  partitions: readonly Pick<PartitionListing, 'partition' | 'tieringProblem'>[],
): string[] {
  const byProblem = new Map<string | undefined, number[]>(partitions.map(({ tieringProblem }) => [tieringProblem, []]));
  byProblem.delete(undefined);
  for (const { partition, tieringProblem } of partitions) byProblem.get(tieringProblem)?.push(partition);
  const lines = Array.from(byProblem, ([problem, affected]) => {
    const where = affected.length === 1 ? `partition ${affected[0]}` : countOf(affected.length, 'partition');
    return `of ${where}: ${problem}`;
  });
  const rest = lines.splice(problemsShown);
  return rest.length === 0 ? lines : [...lines, `has ${countOf(rest.length, 'more problem')}`];
}
