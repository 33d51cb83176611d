/** A fleet that `fleetmq dev` runs for the tests of a file, and commands that are given to it. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { fileURLToPath } from 'node:url';
import { run } from '../program.ts';
import { testTerminal } from './terminal.ts';

const main = fileURLToPath(new URL('../main.ts', import.meta.url));

/** What `dev` says once all processes serve. */
interface Ready {
  readonly gateway: { readonly url: string; readonly pid: number };
  readonly brokers: readonly { readonly client: string; readonly pid: number }[];
  readonly controllers: readonly { readonly internal: string; readonly pid: number }[];
  readonly data: string;
}

export interface DevFleet {
  readonly dev: ChildProcess;
  /** Its data, and room for files of the tests. */
  readonly folder: string;
  readonly ready: Ready;
  /** Runs `fleetmq ARGS` in this process. */
  execute(
    args: string[],
    stdin?: string,
  ): Promise<{ readonly code: number; readonly out: string; readonly err: string }>;
  /** The same for what must not fail; answers what it has printed. */
  succeed(args: string[], stdin?: string): Promise<string>;
  stop(): Promise<void>;
}

/** One controller and two brokers. */
export async function startDevFleet(): Promise<DevFleet> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'fleetmq-dev-'));
  const args = [main, 'dev', '--controllers', '1', '--brokers', '2', '--data', folder, '--port', '0', '-q'];
  const dev = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const stop = async (): Promise<void> => {
    if (dev.exitCode === null && dev.signalCode === null) {
      dev.kill('SIGTERM');
      await once(dev, 'exit');
    }
    fs.rmSync(folder, { recursive: true, force: true });
  };
  try {
    const ready = await readyLine(dev);
    return { dev, folder, ready, ...commandsFor(ready.gateway.url), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

async function readyLine(dev: ChildProcess): Promise<Ready> {
  const lines: string[] = [];
  dev.stdout?.on('data', (chunk) => lines.push(String(chunk)));
  while (!lines.join('').includes('\n')) {
    if (dev.exitCode !== null) assert.fail(`dev ended with ${dev.exitCode}`);
    await Promise.race([once(dev.stdout as NodeJS.ReadableStream, 'data'), once(dev, 'exit')]);
  }
  return JSON.parse(lines.join('')) as Ready;
}

function commandsFor(url: string): Pick<DevFleet, 'execute' | 'succeed'> {
  const execute: DevFleet['execute'] = async (args, stdin) => {
    const env = { FLEETMQ_URL: url };
    const terminal = testTerminal(stdin === undefined ? { env } : { env, stdin });
    const code = await run(terminal, args);
    return { code, out: terminal.out(), err: terminal.err() };
  };
  const succeed: DevFleet['succeed'] = async (args, stdin) => {
    const { code, out, err } = await execute(args, stdin);
    assert.equal(code, 0, `${args.join(' ')}: ${err}`);
    return out;
  };
  return { execute, succeed };
}
