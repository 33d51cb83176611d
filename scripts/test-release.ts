/**
 * `npm run test:release -- [--sample] [--commit COMMIT] [--journal DIRECTORY] [PATH ...]` runs the last release's black-box
 * tests against this checkout. release-tests.ts selects the tests, and lists the excused failures and the few changes to their text.
 *
 * - `--sample` selects about a minute of them, and PATH the files whose path contains it.
 * - `--commit` takes the tests from another commit, and excuses nothing.
 * - `--journal` records each file that passes, and counts those that it has recorded without running them again.
 *
 * The last line is `N passed, N failed`, in which an excused failure counts as neither. The exit code is 1 if anything failed or
 * an excuse is stale, and 2 for invalid arguments.
 */
import { constants } from 'node:os';
import { parseArgs } from 'node:util';
import { buildOverlay } from './release-overlay.ts';
import { applyExcuses, type ExcusedResult, excuses, lastRelease, sample, staleExcuse } from './release-tests.ts';
import { bundlePrograms, loaderEnvironment } from './test-bundles.ts';
import { type Failure, formatFailure, runTestFile, stopRunningTests } from './test-file.ts';
import { formatResumed, TestJournal } from './test-journal.ts';
import { preparations, prepare } from './test-preparation.ts';
import { runScheduled, timeoutMsOf } from './test-schedule.ts';
import { scratchDirectory } from './test-scratch.ts';
import { applyFilters } from './test-selection.ts';
import { formatSkip } from './test-skips.ts';
import { formatSeconds, print, refuse } from './tools.ts';

const program = 'test:release';
const { values: flags, positionals: filters } = readArguments();
const commit = flags.commit ?? lastRelease;
const applicable = commit === lastRelease ? excuses : [];

process.once('exit', stopRunningTests);
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => process.exit(128 + constants.signals[signal]));
}
const overlay = directoryUntilExit('fleetmq-release-');
const bundles = directoryUntilExit('fleetmq-test-run-');

const files = await buildOverlay(commit, overlay).catch((error: Error) =>
  refuse(program, `cannot extract ${commit} (a shallow clone needs \`git fetch --unshallow\`): ${error.message}`),
);
const missing = flags.sample ? sample.filter((file) => !files.includes(file)) : [];
if (missing.length > 0)
  refuse(program, `the release lacks ${missing.join(', ')}: update the sample in scripts/release-tests.ts`);
const candidates = flags.sample ? sample : files;
const { selected, unmatched } = applyFilters(candidates, filters);
if (unmatched.length > 0) refuse(program, `no selected test of the release matches ${unmatched.join(', ')}`);

const totals = { files: 0, passed: 0, failed: 0 };
/** Skips, excuses and the first lines of each failure, which are printed at the end. */
const summary: string[] = [];

print(`running ${selected.length} of the ${files.length} black-box test files of ${commit.slice(0, 8)}`);
const journal = flags.journal === undefined ? undefined : new TestJournal<ExcusedResult>(flags.journal);
const { earlier, remaining } = journal?.split(selected) ?? { earlier: [], remaining: selected };
print(...formatResumed(earlier, remaining));
for (const result of earlier) record(result);
recordFailures(applicable.filter(({ file }) => !files.includes(file)).map(staleExcuse));
for (const each of preparations.filter(({ neededBy }) => remaining.some((file) => neededBy.test(file)))) {
  const name = `preparing the ${each.name}`;
  print(`${name}...`);
  const { failure, stderr } = await prepare(each, overlay);
  if (failure !== undefined) recordFailures([{ name, location: each.program, error: `${failure}\n${stderr}` }]);
}
if (filters.length === 0) await bundlePrograms(bundles);
await runScheduled(remaining, runFile);
print(...summary, `${totals.passed} passed, ${totals.failed} failed`);
process.exitCode = totals.failed === 0 ? 0 : 1;

function readArguments() {
  try {
    return parseArgs({
      options: { sample: { type: 'boolean' }, commit: { type: 'string' }, journal: { type: 'string' } },
      allowPositionals: true,
    });
  } catch (error) {
    const usage = `usage: npm run ${program} -- [--sample] [--commit COMMIT] [--journal DIRECTORY] [PATH ...]`;
    return refuse(program, `${(error as Error).message}\n${usage}`);
  }
}

function directoryUntilExit(prefix: string): string {
  const scratch = scratchDirectory(prefix);
  process.once('exit', () => scratch[Symbol.dispose]());
  return scratch.path;
}

async function runFile(file: string, worker: number): Promise<void> {
  const env = { ...loaderEnvironment(bundles), FLEET_TEST_WORKER: String(worker) };
  const result = applyExcuses(await runTestFile(file, timeoutMsOf(file), env, overlay), applicable);
  const { passed, failed, excused, skips } = result;
  const counts = Object.entries({ passed, FAILED: failed, excused: excused.length, skipped: skips.length })
    .flatMap(([label, count]) => (count > 0 ? [`${count} ${label}`] : []))
    .join(', ');
  const progress = `${totals.files + 1}/${selected.length}`.padStart(7);
  print(`${progress}  ${file.padEnd(44)} ${counts.padEnd(24)} ${formatSeconds(result.tookMs).padStart(8)}`);
  record(result);
  journal?.record(result);
}

function record({ file, passed, failed, failures, excused, skips, output }: ExcusedResult): void {
  totals.files++;
  totals.passed += passed;
  summary.push(...skips.map(formatSkip), ...excused.map(({ name, reason }) => `excused  ${file}: ${name} (${reason})`));
  recordFailures(failures, failed);
  if (failed > 0 && output !== '') print(output.trimEnd().replace(/^/gm, '  | '));
}

/** The overlay is deleted, so its paths are printed in the form that `git show` takes. */
function recordFailures(failures: readonly Failure[], count = failures.length): void {
  totals.failed += count;
  for (const failure of failures) {
    const text = formatFailure(failure)
      .replaceAll(`file://${overlay}`, overlay)
      .replaceAll(`${overlay}/`, `${commit.slice(0, 8)}:`);
    print(text);
    summary.push(...text.split('\n').slice(0, 10));
  }
}
