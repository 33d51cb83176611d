/**
 * Runs one test file in its own process. The process leads a process group, so a file that times out is killed together
 * with everything it started. The result is never guessed: a file without the reporter's totals has failed.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ReportLine } from './test-reporter.ts';
import { root } from './tools.ts';

const reporter = new URL('./test-reporter.ts', import.meta.url).href;
const preload = new URL('./test-preload.mjs', import.meta.url).href;
const OUTPUT_BYTES_MAX = 256 * 1024;
/** The default timeout of `waitFor`. It only ends a hang, so it must outlast any delay that a busy machine can cause. */
const WAIT_MS = 120_000;
const KILL_AFTER_MS = 5_000;
/** How long to wait for output after the exit, in case a process outside the group still holds the pipes. */
const PIPES_CLOSE_MS = 5_000;
/** On Windows, a process's children end with it unless they are detached, and services stop when their stdin closes. */
const hasProcessGroups = process.platform !== 'win32';
const running = new Set<ChildProcess>();

export interface Failure {
  readonly name: string;
  readonly location: string;
  readonly error: string;
}

/** A skipped test, a skipped suite, or a test marked as `todo`. */
export interface Skip {
  readonly file: string;
  readonly name: string;
  readonly reason: string;
}

export interface FileResult {
  readonly file: string;
  readonly passed: number;
  readonly failed: number;
  readonly skips: readonly Skip[];
  readonly failures: readonly Failure[];
  /** The last 256 KiB that the file printed. */
  readonly output: string;
  readonly tookMs: number;
  /** 0 if the file did not finish. */
  readonly cpuMs: number;
}

/** `file` is relative to `cwd`, and `env` adds variables. Never rejects because of what the file does. */
export async function runTestFile(
  file: string,
  timeoutMs: number,
  env: NodeJS.ProcessEnv = {},
  cwd: string = root,
): Promise<FileResult> {
  const directory = mkdtempSync(join(tmpdir(), 'fleetmq-test-report-'));
  const reportPath = join(directory, 'report.ndjson');
  const started = performance.now();
  try {
    // The reporter opens this asynchronously, so a test can start, or the process can die, before it has.
    writeFileSync(reportPath, '');
    const ending = await execute(file, reportPath, timeoutMs, env, cwd);
    return {
      ...judge(file, readReport(reportPath), ending),
      output: ending.output,
      tookMs: performance.now() - started,
    };
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

/** Kills every running test process and the processes it started. */
export function stopRunningTests(): void {
  for (const child of running) signalGroup(child, 'SIGKILL');
}

interface Ending {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly overran: boolean;
  readonly output: string;
}

function execute(
  file: string,
  reportPath: string,
  timeoutMs: number,
  env: NodeJS.ProcessEnv,
  cwd: string,
): Promise<Ending> {
  const child = spawn(
    process.execPath,
    [`--import=${preload}`, `--test-reporter=${reporter}`, `--test-reporter-destination=${reportPath}`, file],
    {
      cwd,
      detached: hasProcessGroups,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        FLEET_TEST_WAIT_MS: String(WAIT_MS),
        ...process.env,
        ...env,
        NODE_ENV: 'test',
        NODE_TEST_CONTEXT: undefined,
      },
    },
  );
  running.add(child);
  const output = collect(child);
  let overran = false;
  const deadline = setTimeout(() => {
    overran = true;
    signalGroup(child, 'SIGTERM');
    setTimeout(() => signalGroup(child, 'SIGKILL'), KILL_AFTER_MS).unref();
  }, timeoutMs);
  return new Promise((resolve, reject) => {
    child.on('error', reject);
    child.on('exit', (code, signal) => {
      clearTimeout(deadline);
      running.delete(child);
      // Processes that the file left running would hold the pipes open.
      signalGroup(child, 'SIGKILL');
      const ending = (): void => resolve({ code, signal, overran, output: output() });
      child.on('close', ending);
      setTimeout(ending, PIPES_CLOSE_MS).unref();
    });
  });
}

function collect(child: ChildProcess): () => string {
  const chunks: Buffer[] = [];
  let size = 0;
  const take = (chunk: Buffer): void => {
    chunks.push(chunk);
    size += chunk.length;
    while (size > OUTPUT_BYTES_MAX && chunks.length > 1) size -= (chunks.shift() as Buffer).length;
  };
  child.stdout?.on('data', take);
  child.stderr?.on('data', take);
  return () => Buffer.concat(chunks).toString();
}

export function signalGroup(child: ChildProcess, signal: NodeJS.Signals, platform: string = process.platform): void {
  try {
    if (!hasProcessGroups) child.kill(signal);
    else if (child.pid !== undefined) process.kill(-child.pid, signal);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // macOS returns EPERM instead of ESRCH if the group has only zombies left.
    const hasEnded = code === 'ESRCH' || (code === 'EPERM' && platform === 'darwin');
    if (!hasEnded) throw error;
  }
}

function readReport(path: string): readonly ReportLine[] {
  const text = readFileSync(path, 'utf8');
  const whole = text.slice(0, text.lastIndexOf('\n') + 1);
  return whole
    .split('\n')
    .filter((line) => line !== '')
    .map((line) => JSON.parse(line) as ReportLine);
}

function judge(file: string, lines: readonly ReportLine[], ending: Ending): Omit<FileResult, 'output' | 'tookMs'> {
  const failures: Failure[] = lines.filter((line) => line.kind === 'failure');
  const totals = lines.find((line) => line.kind === 'totals');
  const wrong = whatWentWrong(ending, totals?.failed, failures.length);
  const last = lines.findLast((line) => line.kind === 'start');
  const where = last === undefined ? '' : `\nThe last test to start was: ${last.name}`;
  if (wrong !== undefined) failures.push({ name: 'the whole file', location: file, error: wrong + where });
  return {
    file,
    passed: totals?.passed ?? 0,
    failed: Math.max(totals?.failed ?? 0, failures.length),
    skips: lines.filter((line) => line.kind === 'skip').map(({ name, reason }) => ({ file, name, reason })),
    failures,
    cpuMs: totals?.cpuMs ?? 0,
  };
}

function whatWentWrong(ending: Ending, failed: number | undefined, failures: number): string | undefined {
  if (ending.overran) return 'timed out: a timer, socket or child process was left open, or a wait has no deadline';
  if (ending.signal !== null) return `killed by ${ending.signal}`;
  if (failed === undefined) return `exited with code ${ending.code} before its tests were done`;
  if (ending.code !== 0 && failed + failures === 0)
    return `all tests passed, but the process exited with code ${ending.code}`;
  return undefined;
}

/** Formats a failure with its location in a form that terminals turn into a link. */
export function formatFailure(failure: Failure): string {
  const location = failure.location.startsWith(root) ? failure.location.slice(root.length) : failure.location;
  return `FAILED  ${failure.name}\n  at ${location}\n${failure.error.replace(/^/gm, '  ')}`;
}
