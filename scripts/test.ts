/**
 * `npm test -- [--unit | --extended | --pre-release | --all] [--strict] [--seconds N] [--journal DIRECTORY] [PATH ...]` runs
 * test files, in the order of test-schedule.ts.
 *
 * - By default, it leaves out the extended and pre-release tests that test-selection.ts lists. `--extended`, `--pre-release` and
 *   `--unit` each select only those tests, and `--all` everything.
 * - PATH selects the files of any tier whose path contains it. Their services then run from the sources instead of
 *   bundles, so stack traces name the right lines.
 * - `--strict` fails on a skipped test unless test-skips.ts lists it. Without it, skipped tests are only reported.
 * - `--seconds` runs the files that test-priority.ts fits into that time, and reports their share and the others. Without a PATH, it
 *   does not select the files that test-selection.ts keeps for a full run.
 * - `--journal` records each file that passes, and counts those that it has recorded without running them again.
 *
 * The last line is `N passed, N failed`. The exit code is 1 if anything failed, and 2 for invalid arguments.
 */
import { execFileSync } from 'node:child_process';
import { basename, dirname } from 'node:path';
import { parseArgs } from 'node:util';
import { bundlePrograms, loaderEnvironment } from './test-bundles.ts';
import { runUntilDeadline } from './test-deadline.ts';
import { expectedMsOf, formatSlowest, readCommittedSeconds, recordDurations } from './test-durations.ts';
import { type FileResult, formatFailure, runTestFile, stopRunningTests } from './test-file.ts';
import { formatResumed, TestJournal } from './test-journal.ts';
import { type Preparation, preparations, preparationTimeoutMs, prepare } from './test-preparation.ts';
import { rotate } from './test-priority.ts';
import { runScheduled, timeoutMsOf } from './test-schedule.ts';
import { scratchDirectory } from './test-scratch.ts';
import { applyFilters, findTestFiles, isFullOnly, isUnitTest, tierOf } from './test-selection.ts';
import { formatSkip, isExpectedSkip } from './test-skips.ts';
import { formatSeconds, print, refuse, root } from './tools.ts';

const { values: flags, positionals: filters } = readArguments();
const { selected, unmatched } = applyFilters(findTestFiles().filter(isCandidate), filters);
if (unmatched.length > 0) refuse('test', `no ${flags.unit ? 'unit ' : ''}test file matches ${unmatched.join(', ')}`);
const deadlineMs = Number(flags.seconds ?? Infinity) * 1_000;
if (!(deadlineMs >= 0)) refuse('test', `invalid --seconds "${flags.seconds}": expected a number of seconds`);

const prepared = new Map<Preparation, Promise<void>>();
/** The files that had started, but not ended, at the deadline. */
const interrupted: string[] = [];
const totals = { passed: 0, failed: 0 };
const skips: string[] = [];
/** The first lines of each failure, repeated at the end of the output. */
const reminders: string[] = [];
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(signal, () => {
    stopRunningTests();
    process.kill(process.pid, signal);
  });
}

const journal = flags.journal === undefined ? undefined : new TestJournal(flags.journal);
const { earlier, remaining } = journal?.split(selected) ?? { earlier: [], remaining: selected };
print(...formatResumed(earlier, remaining));
for (const result of earlier) record(result);
const finished = await runAll(remaining);
// A failure can end a file early or make it hang, so its duration would mislead.
recordDurations(finished.filter(({ failed }) => failed === 0));
print(
  ...formatSlowest(finished),
  ...formatLeftOut(),
  ...formatShare(),
  ...skips,
  ...reminders,
  `${totals.passed} passed, ${totals.failed} failed`,
);
process.exitCode = totals.failed === 0 ? 0 : 1;

function readArguments() {
  const flag = { type: 'boolean' } as const;
  try {
    return parseArgs({
      options: {
        unit: flag,
        extended: flag,
        'pre-release': flag,
        all: flag,
        strict: flag,
        seconds: { type: 'string' },
        journal: { type: 'string' },
      },
      allowPositionals: true,
    });
  } catch (error) {
    return refuse(
      'test',
      `${(error as Error).message}\nusage: npm test -- [--unit | --extended | --pre-release | --all] [--strict] [--seconds N] [--journal DIRECTORY] [PATH ...]`,
    );
  }
}

function isCandidate(file: string): boolean {
  if (flags.seconds !== undefined && filters.length === 0 && isFullOnly(file)) return false;
  if (flags.unit) return isUnitTest(file);
  if (flags.extended) return tierOf(file) === 'extended';
  if (flags['pre-release']) return tierOf(file) === 'pre-release';
  return flags.all === true || filters.length > 0 || tierOf(file) === 'default';
}

function hasTime(): boolean {
  return performance.now() < deadlineMs;
}

/** Ends a second after the deadline at the latest, so that whatever times out for that reason finds the time over. */
function withinDeadline(timeoutMs: number): number {
  return Math.ceil(Math.min(timeoutMs, Math.max(0, deadlineMs - performance.now()) + 1_000));
}

async function prepareFor(files: readonly string[]): Promise<void> {
  for (const each of preparations.filter(({ neededBy }) => files.some((file) => neededBy.test(file)))) {
    if (!prepared.has(each) && hasTime()) prepared.set(each, runPreparation(each));
    await prepared.get(each);
  }
}

async function runPreparation(preparation: Preparation): Promise<void> {
  print(`preparing the ${preparation.name}...`);
  const started = performance.now();
  const { failure, stdout, stderr } = await prepare(preparation, root, withinDeadline(preparationTimeoutMs));
  if (!hasTime()) return;
  printGroup(preparation.name, failure === undefined ? 'prepared' : '1 FAILED', performance.now() - started);
  if (failure === undefined) return;
  totals.failed++;
  reminders.push(`FAILED  preparing the ${preparation.name}: ${failure}`);
  print(stdout + stderr);
}

async function runAll(files: readonly string[]): Promise<FileResult[]> {
  using scratch = scratchDirectory('fleetmq-test-run-');
  if (filters.length === 0 && !flags.unit) await bundlePrograms(scratch.path);
  const cached = loaderEnvironment(scratch.path);
  const groups = Map.groupBy(files, groupOf);
  const results = new Map<string, FileResult[]>();
  const run = async (file: string, worker: number): Promise<number> => {
    await prepareFor([file]);
    const group = groupOf(file);
    // Installed packages must work with an unmodified Node.
    const env = { ...(group !== 'test/install' && cached), FLEET_TEST_WORKER: String(worker) };
    const result = judgeSkips(await runTestFile(file, withinDeadline(timeoutMsOf(file)), env));
    if (!hasTime()) {
      interrupted.push(file);
      return result.tookMs;
    }
    const soFar = [...(results.get(group) ?? []), result];
    results.set(group, soFar);
    record(result);
    journal?.record(result);
    if (flags.seconds !== undefined) showGroup(file.padEnd(64), [result]);
    else if (soFar.length === groups.get(group)?.length) showGroup(group, soFar);
    return result.tookMs;
  };
  if (flags.seconds === undefined) {
    await prepareFor(files);
    await runScheduled(files, run);
  } else {
    const committed = readCommittedSeconds();
    await runUntilDeadline({
      files: rotate(files, countCommits()),
      recordedMsOf: (file) => expectedMsOf(file, committed),
      leftMs: () => deadlineMs - performance.now(),
      run,
    });
  }
  return [...results.values()].flat();
}

function countCommits(): number {
  return Number(execFileSync('git', ['rev-list', '--count', 'HEAD'], { cwd: root, encoding: 'utf8' }));
}

function formatShare(): string[] {
  if (flags.seconds === undefined) return [];
  const count = earlier.length + finished.length;
  return [`ran ${count} of ${selected.length} files (${Math.floor((100 * count) / selected.length)}%)`];
}

function formatLeftOut(): string[] {
  const leftOut = remaining.filter((file) => !finished.some((result) => result.file === file));
  if (leftOut.length === 0) return [];
  const nameOf = (file: string): string =>
    basename(file, '.test.ts') + (interrupted.includes(file) ? ' (stopped)' : '');
  const directories = [...Map.groupBy(leftOut, (file) => dirname(file))];
  return [
    `left out  ${leftOut.length} of ${selected.length} files, which did not fit into ${flags.seconds} s:`,
    ...directories.map(([directory, files]) => `left out  ${directory}: ${files.map(nameOf).join(', ')}`),
  ];
}

/** The first two directories of a path, such as `packages/log` or `test/groups`. */
function groupOf(file: string): string {
  return file.split('/').slice(0, -1).slice(0, 2).join('/');
}

/** With `--strict`, turns each unexpected skip into a failure. */
function judgeSkips(result: FileResult): FileResult {
  if (!flags.strict) return result;
  const unexpected = result.skips
    .filter((skip) => !isExpectedSkip(skip))
    .map(({ file, name, reason }) => ({
      name,
      location: file,
      error: `skipped (${reason}), but not listed in scripts/test-skips.ts`,
    }));
  return {
    ...result,
    failed: result.failed + unexpected.length,
    failures: [...result.failures, ...unexpected],
    skips: result.skips.filter(isExpectedSkip),
  };
}

function record(result: FileResult): void {
  totals.passed += result.passed;
  totals.failed += result.failed;
  skips.push(...result.skips.map(formatSkip));
  if (result.failed === 0) return;
  const failures = result.failures.map(formatFailure);
  reminders.push(...failures.flatMap((text) => text.split('\n').slice(0, 10)));
  print('', ...failures);
  if (result.output !== '') print(`  -- output of ${result.file}:`, result.output.trimEnd().replace(/^/gm, '  | '));
  print('');
}

function showGroup(group: string, results: readonly FileResult[]): void {
  const sum = (pick: (result: FileResult) => number): number => results.reduce((total, each) => total + pick(each), 0);
  const failed = sum((result) => result.failed);
  const skipped = sum((result) => result.skips.length);
  const counts = [`${sum((result) => result.passed)} passed`];
  if (failed > 0) counts.push(`${failed} FAILED`);
  if (skipped > 0) counts.push(`${skipped} skipped`);
  printGroup(
    group,
    counts.join(', '),
    sum((result) => result.tookMs),
  );
}

function printGroup(group: string, counts: string, tookMs: number): void {
  print(`${group.padEnd(24)} ${counts.padEnd(24)} ${formatSeconds(tookMs).padStart(8)}`);
}
