/** The ceiling as a target: see bare-server.ts. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { prepareLocalSecurity } from '@fleetmq/certificates';
import { forgetChild, rememberChild } from '../processes.ts';
import type { Target } from './target.ts';

export function startBareLoop(folder: string): Promise<Target> {
  return start(folder, []);
}

export async function startBareTlsLoop(folder: string): Promise<Target> {
  const { ca, filesOf } = await prepareLocalSecurity(folder, { controllers: 0, brokers: 1 });
  const { certFile, keyFile } = filesOf({ role: 'broker', id: 1 });
  return await start(folder, [certFile, keyFile], ca);
}

async function start(folder: string, tlsFiles: readonly string[], ca?: string): Promise<Target> {
  const program = fileURLToPath(new URL('./bare-server.ts', import.meta.url));
  const parameters = ['--disable-warning=ExperimentalWarning', program, folder, ...tlsFiles];
  const child = spawn(process.execPath, parameters, { stdio: ['ignore', 'pipe', 'inherit'] });
  const own = { name: 'bare loop', pid: child.pid ?? 0, isBroker: true };
  rememberChild(own);
  const [line] = (await once(child.stdout, 'data')) as [Buffer];
  return {
    version: process.version,
    processes: [own],
    dataFolder: folder,
    entrances: {
      direct: {
        durability: 'fdatasync before each ack',
        drivers: [{ kind: 'bare-loop', port: Number(line.toString()), ca }],
      },
    },
    async [Symbol.asyncDispose]() {
      const ended = once(child, 'exit');
      child.kill('SIGKILL');
      await ended;
      forgetChild(own);
    },
  };
}
