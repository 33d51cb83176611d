/** Starts run.ts with its own network, mounts and processes, so that it can reach nothing else and leaves nothing behind. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { events } from './events.ts';
import { createRunGroup, removeGroup } from './site/cgroups.ts';

/** The rush takes minutes of CPU time, so it runs only if it is named. */
const names = Object.keys(events).filter((name) => name !== 'rush');
export const defaults = { isCluster: false, grows: false, names, seed: 1, unitsPerSecond: 2, memoryMiB: 512 };

interface Variations {
  readonly minutes?: number;
  readonly outageSeconds?: number;
}

/** Resolves with whether the shop passed. The directory `out` receives the logs and report.json. */
export async function launchShop(out: string, options: Partial<typeof defaults> & Variations): Promise<boolean> {
  using scratch = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-site-'));
  const group = createRunGroup(basename(scratch.path));
  const program = [
    process.execPath,
    join(import.meta.dirname, 'run.ts'),
    JSON.stringify({ ...defaults, ...options, group }),
  ];
  // The installed archives run on an unmodified Node, and with no settings from the environment.
  const { PATH, CHROMIUM, FLEET_TEST_WAIT_MS = '120000' } = process.env;
  const env = { PATH, CHROMIUM, FLEET_TEST_WAIT_MS, HOME: scratch.path, TMPDIR: scratch.path };
  const namespaces = ['--net', '--pid', '--mount-proc', '--kill-child'];
  const child = spawn('unshare', [...namespaces, ...program], {
    cwd: out,
    env,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => child.kill('SIGKILL'));
  const [code] = await once(child, 'exit');
  const isRemoved = () => {
    removeGroup(group);
    return true;
  };
  await waitFor('the processes of the shop end', isRemoved, { retryErrors: true });
  return code === 0;
}
