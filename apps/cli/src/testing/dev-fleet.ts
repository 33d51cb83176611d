/** A cluster that `fleetmq dev` runs for the tests of one file. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Commands, commandsFor } from './terminal.ts';

const main = fileURLToPath(new URL('../main.ts', import.meta.url));

/** What `dev` prints when every process is ready. */
interface Ready {
  readonly gateway: { readonly url: string; readonly pid: number };
  readonly kafka: string;
  readonly brokers: readonly { readonly client: string; readonly pid: number }[];
  readonly controllers: readonly { readonly internal: string; readonly pid: number }[];
  readonly data: string;
}

export interface DevFleet extends Commands {
  readonly dev: ChildProcess;
  /** The data directory. Tests can put their own files there too. */
  readonly folder: string;
  readonly ready: Ready;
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
