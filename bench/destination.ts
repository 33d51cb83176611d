/**
 * Decides which results may be published: those of full-size runs with enough rounds, from committed code. Cases are
 * published independently, and each table says where its cases were measured (origins.ts).
 */
import { join, resolve } from 'node:path';
import type { CaseReport } from './results.ts';
import { samplesMin } from './statistics.ts';

export const publishedResults = 'bench/results';
export const scratchResults: string = join(publishedResults, 'scratch');

interface Run {
  readonly suite: string;
  readonly publish: boolean;
  /** The least number of rounds. */
  readonly runs: number;
  readonly scale: number;
  readonly isModified: boolean;
  readonly out: string | undefined;
}

/** Throws if the options ask to publish a run that does not qualify. */
export function resultsDirectory({ suite, publish, runs, scale, isModified, out }: Run): string {
  if (!Number.isInteger(runs) || runs < 1) throw new Error(`--runs must be a positive integer, not ${runs}`);
  if (!(scale > 0)) throw new Error(`--scale must be a positive number, not ${scale}`);
  if (out !== undefined && resolve(out) !== resolve(publishedResults)) {
    if (publish) throw new Error(`--publish writes to ${publishedResults}, so it cannot be combined with --out ${out}`);
    return out;
  }
  if (suite === 'plots') return publishedResults;
  const isFull = runs >= samplesMin && scale === 1;
  if (!publish && out === undefined && (suite !== 'all' || !isFull)) return scratchResults;
  if (!isFull) throw new Error(`to publish in ${publishedResults}, pass --runs ${samplesMin} or more, at --scale 1`);
  if (isModified)
    throw new Error('published results must belong to a commit: commit your changes, or pass another --out');
  return publishedResults;
}

/** Returns the reasons why one suite's results, by case, cannot be published. */
export function obstaclesIn(reports: ReadonlyMap<string, CaseReport | undefined>): string[] {
  return [...reports].flatMap(([name, report]) => {
    if (report?.rounds === undefined) return [`${name} has no results`];
    if (report.isModified) return [`${name} was measured with uncommitted changes`];
    return report.scale === 1 ? [] : [`${name} was not measured at full size`];
  });
}
