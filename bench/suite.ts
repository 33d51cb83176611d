/** Runs the cases of a suite in order, and prints and saves the results of each as soon as it ends. */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { measureBareSync } from './bare-sync.ts';
import { publishedResults, scratchResults } from './destination.ts';
import { cellsWithTarget, formatFigures } from './figures.ts';
import { describeOrigin } from './machine.ts';
import { formatCount } from './page.ts';
import { settleDisk } from './page-cache.ts';
import { type CaseReport, loadReport, type Rounds, saveReport } from './results.ts';
import type { RoundLimits } from './rounds.ts';
import { say } from './say.ts';
import { samplesMin } from './statistics.ts';
import { NotAvailable } from './targets/target.ts';

export interface SuiteOptions extends RoundLimits {
  /** An empty directory on a disk, which is deleted afterwards. */
  readonly folder: string;
  /** Multiplies the size of each workload. The full size is 1. */
  readonly scale: number;
  /** The directory for results. */
  readonly out: string;
  /** The cases to run. If empty, the published ones run. */
  readonly only: readonly string[];
  /** Added to NODE_OPTIONS for FleetMQ's servers only. */
  readonly serverNodeOptions: string;
  /** For the `ci` suite: saves this run's figures as the new committed ratios. */
  readonly update: boolean;
}

export interface Case {
  readonly name: string;
  /** A few sentences for the note under the table. */
  readonly method: string;
  measure(options: SuiteOptions): Promise<Rounds>;
}

export interface Suite {
  /** Names the results file, and the suite on the command line. */
  readonly name: string;
  /** The heading of its results, and the paragraph that introduces them. */
  readonly title: string;
  readonly about: string;
  readonly cases: readonly Case[];
  /** These run only if `--only` names them, and are never published. */
  readonly extraCases?: readonly Case[];
}

/** A published load has enough rounds for a 95% interval, and gets more for up to this long. */
export const defaultLimits: RoundLimits = { runs: samplesMin, secondsMax: 75 };

/** Returns the names of the cases that failed or could not run. Other cases keep their earlier results. */
export async function runSuite({ name, cases, extraCases = [] }: Suite, options: SuiteOptions): Promise<string[]> {
  const { only } = options;
  const all = [...cases, ...extraCases];
  const failed: string[] = [];
  for (const each of only.length === 0 ? cases : all.filter(({ name }) => only.includes(name))) {
    try {
      // Some of the extra cases prepare a limited supply of work.
      const secondsMax = cases.includes(each) ? options.secondsMax : 0;
      const report = await runCase(each, { ...options, secondsMax });
      const figures = formatFigures([report], cellsWithTarget);
      process.stdout.write(`## ${each.name} (${formatCount(report.seconds)} s)\n\n${figures}\n\n`);
      const out = options.out === publishedResults && !cases.includes(each) ? scratchResults : options.out;
      const kept = Object.entries({ ...loadReport(out, name), [each.name]: report }).filter(([key]) =>
        (out === publishedResults ? cases : all).some(({ name }) => name === key),
      );
      saveReport(out, name, Object.fromEntries(kept));
    } catch (error) {
      say(`${each.name} failed: ${error instanceof NotAvailable ? error.message : inspect(error)}`);
      failed.push(each.name);
    }
  }
  return failed;
}

async function runCase({ name, measure }: Case, options: SuiteOptions): Promise<CaseReport> {
  say(`${name}: starting`);
  const [origin, startMs] = [describeOrigin(), performance.now()];
  const folder = join(options.folder, name);
  await mkdir(folder);
  await settleDisk(folder);
  const syncMs = measureBareSync(options.folder, 0.5).p50;
  try {
    const rounds = await measure({ ...options, folder });
    const seconds = (performance.now() - startMs) / 1000;
    return { at: new Date().toISOString(), ...origin, scale: options.scale, seconds, syncMs, ...rounds };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
