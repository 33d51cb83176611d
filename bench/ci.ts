/**
 * The `ci` suite detects regressions in the data path. It writes and reads records of 1 KiB and 100 B, divides the
 * rates by the baseline's from the same round, and checks them against committed ratios (ratio-check.ts). It also
 * checks a bulk load on 1,000 partitions, whose baseline is the same load on one partition.
 *
 * Rounds continue until all figures pass, five rounds are done or time runs out, so a busy machine makes the check
 * slower but rarely wrong. If a figure fails, the suite runs again with new processes, because one cause, such as other
 * load on the host, can slow all rounds of an attempt.
 *
 * The last line is `bench: N passed, N failed`, counting figures. The exit code is 1 if a figure drops by more than 25%
 * in both attempts.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Comparison } from './apps/app-case.ts';
import { bulkPartitions } from './apps/bulk-partitions.ts';
import { onCluster } from './apps/on-cluster.ts';
import { dataPath } from './data-path.ts';
import { describeMachine } from './machine.ts';
import { type CaseResult, runStage } from './matrix.ts';
import { formatTable } from './page.ts';
import { type Baseline, betterOf, fallMax, judge, type Ratios, type Verdict } from './ratio-check.ts';
import { say } from './say.ts';
import type { SuiteOptions } from './suite.ts';
import { ratioOf, ratiosOf } from './summary.ts';
import { fleetOf } from './targets/fleet.ts';

const roundsMax = 5;
const roundsMin = 2;
const bulkRounds = 3;
const scale = 0.5;
/** No further round starts after this time. */
const enoughMs = 75_000;
const file = fileURLToPath(new URL('./results/ci-baseline.json', import.meta.url));

export async function checkRatios(options: SuiteOptions): Promise<void> {
  if (options.update) return await save(await measure(options, 'ci', undefined));
  const baseline = JSON.parse(await readFile(file, 'utf8')) as Baseline;
  let verdicts = judge(baseline, await measure(options, 'ci', baseline));
  if (verdicts.some(({ isGood }) => !isGood)) {
    say('something has fallen: once more, with new processes');
    verdicts = betterOf(verdicts, judge(baseline, await measure(options, 'ci-again', baseline)));
  }
  const failed = verdicts.filter(({ isGood }) => !isGood).length;
  process.stdout.write(`${formatVerdicts(baseline, verdicts)}\n\n`);
  process.stdout.write(`bench: ${verdicts.length - failed} passed, ${failed} failed\n`);
  if (failed > 0) process.exitCode = 1;
}

async function measure(options: SuiteOptions, attempt: string, baseline: Baseline | undefined): Promise<Ratios> {
  const folder = join(options.folder, attempt);
  return { ...(await measureThroughput(folder, baseline)), ...(await measureBulk({ ...options, folder })) };
}

/** This runs at full size, because the size of each partition's batch decides how the broker writes it. */
async function measureBulk(options: SuiteOptions): Promise<Ratios> {
  const { rounds } = await onCluster(fleetOf(1), bulkPartitions).measure({
    ...options,
    runs: bulkRounds,
    secondsMax: 0,
    scale: 1,
  });
  const rates = rounds.flat().filter(({ isSecondary }) => !isSecondary) as Comparison[];
  const entries = [...Map.groupBy(rates, ({ title }) => title)].flatMap(([title, all]) => {
    const ratio = ratioOf(
      all.map(({ value }) => value),
      all.map(({ baseline }) => baseline),
    );
    return ratio === undefined ? [] : [[title, ratio] as const];
  });
  return Object.fromEntries(entries);
}

/** Given committed ratios, stops as soon as all of its figures pass. */
async function measureThroughput(folder: string, baseline: Baseline | undefined): Promise<Ratios> {
  const startMs = performance.now();
  const isEnough = (results: readonly CaseResult[]): boolean => {
    if (baseline === undefined) return false;
    if (performance.now() - startMs > enoughMs) return true;
    const isEarly = results.every(({ runs }) => runs.length < roundsMin);
    return !isEarly && judge(baseline, ratiosOf(results)).every(({ isGood, found }) => isGood || found === undefined);
  };
  return ratiosOf(await runStage(dataPath, { folder, runs: roundsMax, scale, isEnough }));
}

async function save(ratios: Ratios): Promise<void> {
  const medians = Object.entries(ratios).map(([name, { median }]) => [name, Number(median.toFixed(3))] as const);
  const baseline: Baseline = {
    at: new Date().toISOString(),
    machine: describeMachine(),
    node: process.version,
    ratios: Object.fromEntries(medians),
  };
  await writeFile(file, `${JSON.stringify(baseline, undefined, 2)}\n`);
  say(`written: ${file}`);
}

function formatVerdicts({ at, machine, node }: Baseline, verdicts: readonly Verdict[]): string {
  const rows = verdicts.map(({ name, usual, found, isGood }) => {
    const figures = found === undefined ? ['-', '-'] : [found.max.toFixed(2), found.median.toFixed(2)];
    const change = found === undefined ? '-' : `${((found.max / usual - 1) * 100).toFixed(0)} %`;
    return [name, usual.toFixed(2), ...figures, change, isGood ? 'good' : 'FALLEN'];
  });
  return formatTable({
    title: 'Ratios to the baseline',
    columns: ['work', 'committed', 'best round', 'median', 'best to committed', 'verdict'],
    rows,
    note: `Committed ratios are of ${at}, ${machine}, Node ${node}. A best round of less than ${100 * (1 - fallMax)} % of the committed ratio is a fall. After a change that is meant: \`npm run bench -- --suite ci --update\`.`,
  });
}
