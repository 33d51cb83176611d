/**
 * Runs cases that each report ratios within a round. Every case has a cluster of its own, so its peak memory is its own
 * too.
 */
import { mkdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { settleDisk } from '../page-cache.ts';
import { formatPart, saveReport } from '../parts/report.ts';
import { reportOn } from '../parts/suite.ts';
import { peakMb } from '../processes.ts';
import { say } from '../say.ts';
import type { SuiteOptions } from '../suite.ts';
import { NotAvailable, type Target } from '../targets/target.ts';
import type { AppCase, Comparison } from './app-case.ts';
import { type AppResult, appsTable } from './table.ts';

export interface AppSuite<Cluster extends Target> {
  /** Names the results file, and the suite on the command line. */
  readonly name: string;
  readonly title: string;
  readonly cases: readonly AppCase<Cluster>[];
  readonly clusterOf: (brokers: number) => (folder: string) => Promise<Cluster>;
}

/** A case that fails is reported and sets the exit code to 1, and the others still run. */
export async function runCases<Cluster extends Target>(suite: AppSuite<Cluster>, options: SuiteOptions): Promise<void> {
  const { only, runs, scale, out } = options;
  const names = suite.cases.map(({ name }) => name);
  for (const name of only)
    if (!names.includes(name)) throw new Error(`no case is named "${name}": ${names.join(', ')}`);
  const report = await reportOn({ runs, scale }, async () => {
    const results: AppResult[] = [];
    for (const each of suite.cases.filter(({ name }) => only.length === 0 || only.includes(name))) {
      try {
        results.push(await measureCase(suite, each, options));
      } catch (error) {
        reportProblem(each.name, error);
      }
    }
    return { figures: results, tables: [appsTable(suite.title, results)] };
  });
  process.stdout.write(`${formatPart(suite.name, report)}\n`);
  await saveReport(out, suite.name, { [suite.name]: report });
}

function reportProblem(name: string, error: unknown): void {
  if (error instanceof NotAvailable) {
    say(`${name} is skipped: ${error.message}`);
    return;
  }
  say(`${name} failed: ${error instanceof Error ? error.stack : error}`);
  process.exitCode = 1;
}

export async function measureCase<Cluster extends Target>(
  { clusterOf }: AppSuite<Cluster>,
  each: AppCase<Cluster>,
  { folder, runs, scale, serverNodeOptions }: SuiteOptions,
): Promise<AppResult> {
  const { name, method, brokers = 1 } = each;
  const [data, others] = [join(folder, name, 'cluster'), join(folder, name, 'others')];
  await using stack = new AsyncDisposableStack();
  stack.defer(() => rm(join(folder, name), { recursive: true, force: true }));
  for (const directory of [data, others]) await mkdir(directory, { recursive: true });
  say(`${name}: starting`);
  const target = stack.use(await withNodeOptions(serverNodeOptions, () => clusterOf(brokers)(data)));
  say(`${name}: ${target.processes.map((server) => `${server.name} has PID ${server.pid}`).join(', ')}`);
  const measure = await each.prepare({ target, folder: others, scale, stack });
  const rounds: (readonly Comparison[])[] = [];
  for (let round = 0; round <= runs; round++) {
    say(`${name}: ${round === 0 ? 'warm-up' : `round ${round} of ${runs}`}`);
    await settleDisk(folder);
    rounds.push(await measure());
  }
  const peaks = target.processes.filter(({ isBroker }) => isBroker).map(peakMb);
  return { name, method, rounds: rounds.slice(1), peakMb: Math.max(...peaks) };
}

/** Only the processes that `start` spawns inherit the options, so a profiler does not slow clients and baselines. */
async function withNodeOptions<Result>(options: string, start: () => Promise<Result>): Promise<Result> {
  const inherited = process.env['NODE_OPTIONS'] ?? '';
  process.env['NODE_OPTIONS'] = `${inherited} ${options}`.trim();
  try {
    return await start();
  } finally {
    process.env['NODE_OPTIONS'] = inherited;
  }
}
