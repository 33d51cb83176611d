/** Runs one script of package.json for a soak, with its output in a log file, and says how to replay it. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../tools.ts';

export interface Command {
  readonly script: string;
  readonly args: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The script takes `--out DIRECTORY` for its history, logs and data. */
  readonly writesArtifacts?: boolean;
}

export interface Outcome {
  /** Undefined if the run passed. */
  readonly failure: string | undefined;
  readonly output: string;
}

export interface RunOptions {
  /** Receives `output.log` and the artifacts of the run. */
  readonly directory: string;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Chaos and power runs need time after SIGTERM to remove their network namespaces and mounts. */
const killAfterMs = 60_000;

const scripts: Readonly<Record<string, string>> = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).scripts;

export async function runCommand(command: Command, { directory, timeoutMs, signal }: RunOptions): Promise<Outcome> {
  // Every script is `node scripts/run.mjs PROGRAM`. Starting PROGRAM directly keeps npm out of the path of signals.
  const program = (scripts[command.script] as string).split(' ').slice(2);
  const artifacts = command.writesArtifacts ? ['--out', directory] : [];
  mkdirSync(directory, { recursive: true });
  const logPath = join(directory, 'output.log');
  const log = openSync(logPath, 'w');
  // Detached, so that Ctrl-C reaches the run only once, from here: a second signal would cut its cleanup short.
  const child = spawn(process.execPath, [...program, ...command.args, ...artifacts], {
    cwd: root,
    detached: true,
    stdio: ['ignore', log, log],
    env: { ...process.env, ...command.env },
  });
  closeSync(log);
  const timeout = AbortSignal.timeout(timeoutMs);
  const stop = (): void => {
    child.kill('SIGTERM');
    setTimeout(() => child.kill('SIGKILL'), killAfterMs).unref();
  };
  for (const each of [signal, timeout]) each.addEventListener('abort', stop);
  try {
    const [code, killedBy] = await once(child, 'exit');
    const ending = killedBy === null ? `exit code ${code}` : `killed by ${killedBy}`;
    const failure = code === 0 ? undefined : ending;
    return { failure: timeout.aborted ? 'timed out' : failure, output: readFileSync(logPath, 'utf8') };
  } finally {
    for (const each of [signal, timeout]) each.removeEventListener('abort', stop);
  }
}

/** The simulator prints a replay command for the one seed that failed. Any other run is replayed as a whole. */
export function replayCommand({ script, args, env = {} }: Command, output: string): string {
  const variables = Object.entries(env).map(([name, value]) => `${name}=${value}`);
  const whole = [...variables, 'npm run', script, '--', ...args].join(' ');
  return (script === 'sim' ? /replay: (npm run sim .*)/.exec(output)?.[1] : undefined) ?? whole;
}
