/**
 * Runs test files with Node's runner, and judges them more strictly than it does: a file that ends without its summary has failed,
 * even with exit code 0, and so has a skipped test in a strict run. Nothing is retried.
 */
import { resolve } from 'node:path';
import { type EventData, run } from 'node:test';
import type { TestEvent } from 'node:test/reporters';
import { root } from './tools.ts';

export interface RunOptions {
  /** How many files run at a time. */
  readonly concurrency: number;
  /** The limit for each file. */
  readonly timeoutMs: number;
  /** Node's flags for the processes that the files start. */
  readonly loader: string;
  readonly isStrict: boolean;
  /** Called at once, whereas Node reports a file's results only after those of the files before it. */
  readonly onFailure: (file: string, failure: EventData.TestComplete) => void;
  readonly onEnd: (file: string, hasPassed: boolean, tookMs: number) => void;
}

export interface FileResult {
  readonly file: string;
  passed: number;
  readonly failures: EventData.TestFail[];
  readonly skips: string[];
  /** The end of what the file has printed. */
  output: string;
  tookMs: number;
  /** Includes the processes that the file has waited for. Only Linux reports it. */
  cpuMs: number;
  lastStarted?: string;
  /** Whether Node counts the file as passed. */
  hasPassed?: boolean;
  /** Whether the file has reported its summary, with at least one test. */
  isComplete?: boolean;
}

const outputLengthMax = 16_384;
/** The default timeout of `waitFor`. It only ends a hang, so it must outlast any delay that a busy machine can cause. */
const waitMs = 120_000;

/** The files start in the given order. Their paths are relative to the workspace root. */
export async function runTestFiles(files: readonly string[], options: RunOptions): Promise<FileResult[]> {
  const group = new URL('./test-group.mjs', import.meta.url);
  group.searchParams.set('timeoutMs', String(options.timeoutMs));
  group.searchParams.set('loader', options.loader);
  const results = new Map(files.map((file) => [resolve(root, file), emptyResult(file)]));
  const events: AsyncIterable<TestEvent> = run({
    files,
    cwd: root,
    concurrency: options.concurrency,
    execArgv: [`--import=${group}`],
    env: { FLEET_TEST_WAIT_MS: String(waitMs), ...process.env, NODE_ENV: 'test' },
  });
  for await (const event of events) {
    const { entryFile, file } = event.data as { readonly entryFile?: string; readonly file?: string };
    const result = results.get(resolve(root, entryFile ?? file ?? ''));
    if (result !== undefined) record(result, event, options);
  }
  for (const result of results.values()) requireVerdict(result);
  return [...results.values()];
}

function emptyResult(file: string): FileResult {
  return { file, passed: 0, failures: [], skips: [], output: '', tookMs: 0, cpuMs: 0 };
}

function record(result: FileResult, { type, data }: TestEvent, { isStrict, onFailure, onEnd }: RunOptions): void {
  switch (type) {
    case 'test:stdout':
    case 'test:stderr':
      recordOutput(result, data.message);
      break;
    case 'test:diagnostic':
      // An uncaught error that belongs to no test is reported only in this way.
      recordOutput(result, `${data.message}\n`);
      break;
    case 'test:dequeue':
      if (data.name !== result.file) result.lastStarted = data.name;
      break;
    case 'test:summary':
      result.isComplete = data.counts.tests + data.counts.suites > 0;
      break;
    case 'test:complete':
      if (data.name !== result.file) {
        if (!data.details.passed && !data.todo && !isConsequence(data)) onFailure(result.file, data);
        break;
      }
      result.tookMs = data.details.duration_ms;
      result.hasPassed = data.details.passed;
      onEnd(result.file, result.hasPassed, result.tookMs);
      break;
    case 'test:pass':
      if (data.skip || data.todo) recordSkip(result, data, isStrict);
      else if (data.details.type !== 'suite' && data.name !== result.file) result.passed++;
      break;
    case 'test:fail':
      if (data.todo) recordSkip(result, data, isStrict);
      else if (!isConsequence(data)) result.failures.push(data);
      break;
    default:
      break;
  }
}

function recordOutput(result: FileResult, text: string): void {
  const cpuLine = /CPU time: (\d+) ms\n$/.exec(text);
  if (cpuLine !== null) result.cpuMs = Number(cpuLine[1]);
  result.output = (result.output + text.slice(0, cpuLine?.index)).slice(-outputLengthMax);
}

function recordSkip(result: FileResult, { name, skip, todo }: EventData.TestPass, isStrict: boolean): void {
  const reason = [skip, todo].find((each) => typeof each === 'string') ?? 'no reason given';
  if (isStrict) fail(result, name, `the test was skipped (${reason}), which --strict does not allow`);
  else result.skips.push(`${name} (${reason})`);
}

/** A suite also fails when one of its tests does, and its tests are cancelled when its hook fails. Only the cause counts. */
function isConsequence({ details }: EventData.TestFail | EventData.TestComplete): boolean {
  const { failureType } = details.error as { readonly failureType?: string };
  return failureType === 'subtestsFailed' || failureType === 'cancelledByParent';
}

/** No file may count as passed only because none of its failures was recognized. */
function requireVerdict(result: FileResult): void {
  if (result.isComplete && result.hasPassed) return;
  if (!result.isComplete && result.lastStarted !== undefined)
    result.output += `The last test to start was: ${result.lastStarted}\n`;
  if (result.failures.length === 0) fail(result, result.file, 'the file ended before its tests were done, or has none');
}

function fail({ file, failures }: FileResult, name: string, message: string): void {
  const details = { duration_ms: 0, error: message };
  failures.push({ name, file: resolve(root, file), line: 1, column: 1, nesting: 0, details } as never);
}
