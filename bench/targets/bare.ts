/** The baseline as a target. See bare-server.ts. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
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

/** A leader and two followers. */
export async function startReplicatingBareLoop(folder: string): Promise<Target> {
  await using stack = new AsyncDisposableStack();
  const startIn = async (name: string, flags: readonly string[]): Promise<BareLoop> => {
    await mkdir(join(folder, name));
    return stack.use(await start(join(folder, name), flags));
  };
  const followers = [await startIn('follower-1', []), await startIn('follower-2', [])];
  const leader = await startIn(
    'leader',
    followers.map(({ port }) => `--follower=${port}`),
  );
  const started = stack.move();
  return {
    ...leader,
    processes: [leader, ...followers].flatMap(({ processes }) => processes),
    [Symbol.asyncDispose]: () => started.disposeAsync(),
  };
}

type BareLoop = Target & { readonly port: number };

async function start(folder: string, extra: readonly string[], ca?: string): Promise<BareLoop> {
  const program = fileURLToPath(new URL('./bare-server.ts', import.meta.url));
  const parameters = ['--disable-warning=ExperimentalWarning', program, folder, ...extra];
  const child = spawn(process.execPath, parameters, { stdio: ['ignore', 'pipe', 'inherit'] });
  const own = { name: 'bare loop', pid: child.pid ?? 0, isBroker: true };
  rememberChild(own);
  const [line] = (await once(child.stdout, 'data')) as [Buffer];
  const port = Number(line.toString());
  return {
    port,
    version: process.version,
    processes: [own],
    dataFolder: folder,
    entrances: {
      direct: {
        durability: 'fdatasync before each ack',
        drivers: [{ kind: 'bare-loop', port, ca }],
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
