/**
 * `npm run soak -- [--minutes N] [--only STAGE,...]` looks for new bugs with fresh seeds: the simulator, the property
 * tests, chaos runs, power cuts and the shop share N minutes. A stage that this machine cannot run is skipped with the reason. Every
 * other stage runs at least once, so a very short soak overruns its time.
 *
 * A failure is printed with a replay command, and its logs are kept. The exit code is 1 if a stage failed or none could
 * run, 2 for invalid arguments, and 130 after an interrupt.
 */
import { randomInt } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readArguments } from '@fleetmq/faults/harness';
import { print, refuse } from '../tools.ts';
import { type Command, type Outcome, replayCommand, runCommand } from './command.ts';
import { runStages, type StageResult } from './schedule.ts';
import { type Stage, stages } from './stages.ts';

const progressEveryMs = 30_000;
/** Three times the longest run that a stage plans. */
const runTimeoutMs = 30 * 60_000;
const failureLines = 25;

const { values: flags } = readArguments('soak', {
  options: { minutes: { type: 'string', default: '30' }, only: { type: 'string' } },
});
const budgetMs = Number(flags.minutes) * 60_000;
if (!(Number.isFinite(budgetMs) && budgetMs > 0)) {
  refuse('soak', `invalid --minutes "${flags.minutes}": expected a positive number`);
}
const { runnable, skips } = await chooseStages(flags.only?.split(','));
print(...skips);
if (runnable.length === 0) {
  print('soak: no stage can run on this machine');
  process.exit(1);
}

const interrupt = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => {
    if (!interrupt.signal.aborted) showProgress('interrupted; waiting for the current run to clean up');
    interrupt.abort();
  });
}
const directory = mkdtempSync(join(tmpdir(), 'fleetmq-soak-'));
const startMs = performance.now();
const results: StageResult[] = [];
let activity = '';
setInterval(() => showProgress(activity), progressEveryMs).unref();

for await (const result of runStages(runnable, budgetMs, {
  nowMs: () => performance.now(),
  freshSeed: () => randomInt(1_000_000_000),
  run,
  onStageStart: ({ name }, shareMs) => showProgress(`${name}: starting, with ${formatClock(shareMs)} to spend`),
  signal: interrupt.signal,
})) {
  results.push(result);
  showProgress(`${result.stage.name}: ${describeResult(result)}`);
  if (result.failed === undefined) continue;
  const tail = result.failed.output.trimEnd().split('\n').slice(-failureLines);
  print(...tail.map((line) => `  | ${line}`), ...describeReplay(result));
}

const failures = results.filter(({ failed }) => failed !== undefined);
const passes = results.filter(({ failed, passed }) => failed === undefined && passed > 0);
if (failures.length === 0) rmSync(directory, { recursive: true, force: true });
print('', ...results.flatMap(summaryRows), ...skips, `soak: ${passes.length} passed, ${failures.length} failed`);
if (failures.length > 0) process.exitCode = 1;
else if (interrupt.signal.aborted) process.exitCode = 130;

async function chooseStages(only: readonly string[] | undefined): Promise<{ runnable: Stage[]; skips: string[] }> {
  const names = stages.map(({ name }) => name);
  const unknown = only?.find((name) => !names.includes(name));
  if (unknown !== undefined) refuse('soak', `unknown stage "${unknown}": expected one of ${names.join(', ')}`);
  const chosen = { runnable: [] as Stage[], skips: [] as string[] };
  for (const stage of stages.filter(({ name }) => only?.includes(name) ?? true)) {
    const reason = await stage.whyNot?.();
    if (reason === undefined) chosen.runnable.push(stage);
    else chosen.skips.push(`${stage.name.padEnd(20)} skipped: ${reason}`);
  }
  return chosen;
}

/** Each run starts with an empty directory. A failure is the last run of its stage, so its files remain. */
async function run(stage: Stage, command: Command): Promise<Outcome> {
  activity = `${stage.name}: running ${replayCommand(command, '')}`;
  const options = { directory: join(directory, stage.name), timeoutMs: runTimeoutMs, signal: interrupt.signal };
  const outcome = await runCommand(command, options);
  if (outcome.failure === undefined) rmSync(options.directory, { recursive: true, force: true });
  return outcome;
}

function summaryRows(result: StageResult): readonly string[] {
  const row = `${result.stage.name.padEnd(20)} ${formatClock(result.tookMs).padStart(7)}  ${describeResult(result)}`;
  return [row, ...describeReplay(result)];
}

function describeResult({ stage, passed, failed }: StageResult): string {
  return failed === undefined ? `${stage.unit} passed: ${passed}` : `FAILED (${failed.failure})`;
}

function describeReplay({ stage, failed }: StageResult): readonly string[] {
  if (failed === undefined) return [];
  return [`  replay: ${replayCommand(failed.command, failed.output)}`, `  logs:   ${join(directory, stage.name)}`];
}

function showProgress(text: string): void {
  print(`[${formatClock(performance.now() - startMs)} of ${formatClock(budgetMs)}] ${text}`);
}

/** Minutes and seconds, such as `12:05`. */
function formatClock(ms: number): string {
  const seconds = Math.round(ms / 1_000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
}
