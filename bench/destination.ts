/**
 * Decides which results may be published: those of full-size runs with enough rounds, from committed code. Suites are
 * published independently, but the results of one suite must never mix commits or machines.
 */
import { join, resolve } from 'node:path';
import type { CaseReport } from './results.ts';

export const publishedResults = 'bench/results';
export const scratchResults: string = join(publishedResults, 'scratch');

interface Run {
  readonly suite: string;
  readonly publish: boolean;
  /** Undefined if each suite runs its default number of rounds. */
  readonly runs: number | undefined;
  /** The number of rounds that is enough for every selected suite. */
  readonly minRounds: number;
  readonly scale: number;
  readonly isModified: boolean;
  readonly out: string | undefined;
}

/** Throws if the options ask to publish a run that does not qualify. */
export function resultsDirectory({ suite, publish, minRounds, runs = minRounds, scale, isModified, out }: Run): string {
  if (!Number.isInteger(runs) || runs < 1) throw new Error(`--runs must be a positive integer, not ${runs}`);
  if (!(scale > 0)) throw new Error(`--scale must be a positive number, not ${scale}`);
  if (out !== undefined && resolve(out) !== resolve(publishedResults)) {
    if (publish) throw new Error(`--publish writes to ${publishedResults}, so it cannot be combined with --out ${out}`);
    return out;
  }
  if (suite === 'plots') return publishedResults;
  const isFull = runs >= minRounds && scale === 1;
  if (!publish && out === undefined && (suite !== 'all' || !isFull)) return scratchResults;
  if (!isFull) throw new Error(`to publish in ${publishedResults}, pass --runs ${minRounds} or more, at --scale 1`);
  if (isModified)
    throw new Error('published results must belong to a commit: commit your changes, or pass another --out');
  return publishedResults;
}

/** Returns the reasons why one suite's results, by case, cannot be published together. */
export function obstaclesIn(reports: ReadonlyMap<string, CaseReport | undefined>, minRounds: number): string[] {
  const obstacles = [...reports].flatMap(([name, report]) => {
    if (report?.rounds === undefined) return [`${name} has no results`];
    if (report.isModified) return [`${name} was measured with uncommitted changes`];
    const isFull = report.rounds.length >= minRounds && report.scale === 1;
    return isFull ? [] : [`${name} has fewer than ${minRounds} full-size rounds`];
  });
  for (const field of ['commit', 'machine', 'node'] as const) {
    const values = new Set([...reports.values()].flatMap((report) => report?.[field] ?? []));
    if (values.size > 1) obstacles.push(`the results differ in their ${field}: ${[...values].join(' and ')}`);
  }
  return obstacles;
}
