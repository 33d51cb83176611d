/** Decides which results may be published: those of full-size runs with enough rounds, on one commit and one machine. */
import { join, resolve } from 'node:path';
import type { CaseReport } from './results.ts';

export const publishedResults = 'bench/results';
export const scratchResults: string = join(publishedResults, 'scratch');

/** With fewer rounds, two disturbed ones move the median. */
export const minPublishedRounds = 5;

interface Run {
  readonly suite: string;
  readonly runs: number;
  readonly scale: number;
  readonly isModified: boolean;
  readonly out: string | undefined;
}

/** Throws if the options ask to publish a run that does not qualify. */
export function resultsDirectory({ suite, runs, scale, isModified, out }: Run): string {
  if (!Number.isInteger(runs) || runs < 1) throw new Error(`--runs must be a positive integer, not ${runs}`);
  if (!(scale > 0)) throw new Error(`--scale must be a positive number, not ${scale}`);
  if (out !== undefined && resolve(out) !== resolve(publishedResults)) return out;
  if (suite === 'plots') return publishedResults;
  const isFull = runs >= minPublishedRounds && scale === 1;
  if (out === undefined && (suite !== 'all' || !isFull)) return scratchResults;
  if (!isFull)
    throw new Error(`to publish in ${publishedResults}, pass --runs ${minPublishedRounds} or more, at --scale 1`);
  if (isModified)
    throw new Error('published results must belong to a commit: commit your changes, or pass another --out');
  return publishedResults;
}

/** Returns the reasons why these results, by case, cannot be published together. */
export function obstaclesIn(reports: ReadonlyMap<string, CaseReport | undefined>): string[] {
  const obstacles = [...reports].flatMap(([name, report]) => {
    if (report?.rounds === undefined) return [`${name} has no results`];
    if (report.isModified) return [`${name} was measured with uncommitted changes`];
    const isFull = report.rounds.length >= minPublishedRounds && report.scale === 1;
    return isFull ? [] : [`${name} has fewer than ${minPublishedRounds} full-size rounds`];
  });
  for (const field of ['commit', 'machine', 'node'] as const) {
    const values = new Set([...reports.values()].flatMap((report) => report?.[field] ?? []));
    if (values.size > 1) obstacles.push(`the results differ in their ${field}: ${[...values].join(' and ')}`);
  }
  return obstacles;
}
