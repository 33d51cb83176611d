/** Runs outside programs, and installs them into a cache outside the repository. */
import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

const cache = join(process.env['XDG_CACHE_HOME'] ?? join(homedir(), '.cache'), 'fleetmq-conformance');

export interface RunOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly input?: string;
  /** Kills the program. */
  readonly signal?: AbortSignal;
  /** Default: ten minutes. */
  readonly timeoutMs?: number;
}

/** Resolves when the program has ended. `failure` says why, unless its exit code was 0. */
export function tryRun(program: string, args: readonly string[], options: RunOptions = {}) {
  const { cwd, env, input, signal, timeoutMs: timeout = 600_000 } = options;
  const settings = { cwd, env: { ...process.env, ...env }, signal, timeout, maxBuffer: 256 << 20 };
  return new Promise<{ stdout: string; stderr: string; failure?: string }>((resolve) => {
    const child = execFile(program, args, { ...settings, killSignal: 'SIGKILL' }, (error, stdout, stderr) => {
      if (error === null) return resolve({ stdout, stderr });
      const reason = error.code === 'ENOENT' ? 'is not installed' : `ended with ${error.code ?? error.signal}`;
      resolve({ stdout, stderr, failure: `${program} ${error.killed ? `timed out after ${timeout} ms` : reason}` });
    });
    // A program may exit without reading its input.
    child.stdin?.on('error', () => undefined).end(input);
  });
}

/** Resolves with the program's standard output, or throws with the end of its output if it fails. */
export async function run(program: string, args: readonly string[], options: RunOptions = {}): Promise<string> {
  const { stdout, stderr, failure } = await tryRun(program, args, options);
  if (failure !== undefined) throw new Error(`${failure}\n${stdout.slice(-2_000)}${stderr.slice(-4_000)}`);
  return stdout;
}

/** Returns a directory of the cache, which `install` fills unless an earlier run finished that. Put versions in `name`. */
export async function cached(name: string, install: (directory: string) => Promise<unknown>): Promise<string> {
  const directory = join(cache, name);
  const stamp = join(directory, '.installed');
  if (existsSync(stamp)) return directory;
  console.log(`  installing ${name} in ${cache}`);
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory, { recursive: true });
  await install(directory);
  writeFileSync(stamp, '');
  return directory;
}

/** Returns a cached directory with a virtual environment, `venv`, that has the given `NAME==VERSION` packages. */
export function pythonPackages(packages: readonly string[]): Promise<string> {
  return cached(packages.join('+').replaceAll('==', '-'), async (cwd) => {
    await run('python3', ['-m', 'venv', 'venv'], { cwd });
    await run('venv/bin/pip', ['install', '--quiet', ...packages], { cwd });
  });
}
