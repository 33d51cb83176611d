/**
 * `npm test -- [--unit | --extended | --full | --all] [--strict] [PATH ...]` runs test files.
 *
 * - By default, it runs the default tier of test-selection.ts. `--extended`, `--full` and `--unit` each select only those tests,
 *   and `--all` everything.
 * - PATH selects the files of any tier whose path contains it. Without the flag of a tier, their services then run from the sources
 *   instead of bundles, so stack traces name the right lines.
 * - `--strict` fails on a skipped test. Without it, skipped tests are only reported.
 *
 * The last line is `N passed, N failed`. The exit code is 1 if anything failed, and 2 for invalid arguments.
 */
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import type { EventData } from 'node:test';
import { spec } from 'node:test/reporters';
import { parseArgs } from 'node:util';
import { loaderFlag, useBundles } from './test-bundles.ts';
import { formatSlowest, recordDurations } from './test-durations.ts';
import { preparations, prepare } from './test-preparation.ts';
import { type FileResult, runTestFiles } from './test-run.ts';
import { scratchDirectory } from './test-scratch.ts';
import { applyFilters, findTestFiles, inStartOrder, isUnitTest, runsAlone, tierOf } from './test-selection.ts';
import { formatSeconds, print, refuse } from './tools.ts';

/** Three files keep two cores busy, because many wait for timeouts. It is the same on any machine, and so is the load on a cluster. */
const concurrency = 3;
/** A file that passes in less time gets no line of its own, unless the run is small. */
const shownFromMs = 10_000;

const { values: flags, positionals: filters } = readArguments();
const { selected, unmatched } = applyFilters(findTestFiles().filter(isCandidate), filters);
if (unmatched.length > 0) refuse('test', `no ${flags.unit ? 'unit ' : ''}test file matches ${unmatched.join(', ')}`);

let endedCount = 0;
const preparing = prepareAll();
const results = await runAll();
const failedPreparations = await preparing;
const failed = results.filter(({ failures }) => failures.length > 0);
// A failure can end a file early or make it hang, so its duration would mislead.
recordDurations(results.filter((result) => !failed.includes(result)));
print(...formatSlowest(results));
for (const { file, skips } of results) print(...skips.map((skip) => `skipped  ${file}: ${skip}`));
for (const result of failed) print(await formatFailures(result));
// CI systems often keep only the end of a long log.
for (const { file, failures } of failed) print(...failures.map(({ name }) => `FAILED  ${file}: ${name}`));
print(...failedPreparations.map((name) => `FAILED  preparing the ${name}`));
const passedCount = results.reduce((sum, { passed }) => sum + passed, 0);
const failedCount = failedPreparations.length + failed.flatMap(({ failures }) => failures).length;
print(`${passedCount} passed, ${failedCount} failed`);
process.exitCode = failedCount === 0 ? 0 : 1;

function readArguments() {
  const flag = { type: 'boolean' } as const;
  try {
    return parseArgs({
      options: { unit: flag, extended: flag, full: flag, all: flag, strict: flag },
      allowPositionals: true,
    });
  } catch (error) {
    const usage = 'usage: npm test -- [--unit | --extended | --full | --all] [--strict] [PATH ...]';
    return refuse('test', `${(error as Error).message}\n${usage}`);
  }
}

function isCandidate(file: string): boolean {
  if (flags.unit) return isUnitTest(file);
  if (flags.extended) return tierOf(file) === 'extended';
  if (flags.full) return tierOf(file) === 'full';
  return flags.all === true || filters.length > 0 || tierOf(file) === 'default';
}

/** Returns the names of the preparations that have failed. */
async function prepareAll(): Promise<string[]> {
  const names: string[] = [];
  for (const preparation of preparations) {
    if (!selected.some((file) => preparation.neededBy.test(file))) continue;
    print(`preparing the ${preparation.name}...`);
    const startedMs = performance.now();
    const { failure, stdout, stderr } = await prepare(preparation);
    printProgress(`the ${preparation.name}`, failure === undefined, performance.now() - startedMs);
    if (failure === undefined) continue;
    print(failure, stdout + stderr);
    names.push(preparation.name);
  }
  return names;
}

async function runAll(): Promise<FileResult[]> {
  using scratch = scratchDirectory('fleetmq-test-run-');
  const isWholeTier = filters.length === 0 && !flags.unit;
  if (isWholeTier || flags.extended || flags.full || flags.all) await useBundles(scratch.path);
  // The limit only ends a hang. A long test can need minutes of CPU time, for which the others compete.
  const timeoutMs = selected.some((file) => tierOf(file) === 'full') ? 1_800_000 : 450_000;
  const options = { timeoutMs, loader: loaderFlag(scratch.path), isStrict: flags.strict === true, onFailure, onEnd };
  const { alone = [], prepared = [], immediate = [] } = Object.groupBy(inStartOrder(selected), turnOf);
  const results = await runTestFiles(immediate, { ...options, concurrency });
  await preparing;
  results.push(...(await runTestFiles(prepared, { ...options, concurrency })));
  results.push(...(await runTestFiles(alone, { ...options, concurrency: 1 })));
  return results;
}

/** The preparations mostly wait for downloads or use one core, so the files that need none run beside them. */
function turnOf(file: string): 'immediate' | 'prepared' | 'alone' {
  if (runsAlone(file)) return 'alone';
  return preparations.some(({ neededBy }) => neededBy.test(file)) ? 'prepared' : 'immediate';
}

/** The whole report comes at the end, which an interrupted run does not reach. */
function onFailure(file: string, { name, details }: EventData.TestComplete): void {
  const lines = String(details.error?.message).split('\n').slice(0, 10);
  print(`FAILED  ${file}: ${name}`, ...lines.map((line) => `  ${line}`));
}

function onEnd(file: string, hasPassed: boolean, tookMs: number): void {
  endedCount++;
  const isShown = !hasPassed || tookMs >= shownFromMs || endedCount % 50 === 0 || selected.length < 50;
  if (isShown) printProgress(file, hasPassed, tookMs);
}

function printProgress(subject: string, hasPassed: boolean, tookMs: number): void {
  const count = `${endedCount}/${selected.length}`.padStart(9);
  print(`${count}  ${hasPassed ? 'ok    ' : 'FAILED'} ${formatSeconds(tookMs).padStart(8)}  ${subject}`);
}

/** Node's own reporter describes each failure. */
async function formatFailures({ file, failures, output }: FileResult): Promise<string> {
  const events = failures.map((data) => ({ type: 'test:fail', data }));
  const report = await text(Readable.from(events).pipe(new spec()));
  if (output === '') return report;
  return `${report}\nThe output of ${file}:\n${output.trimEnd().replace(/^/gm, '  | ')}\n`;
}
