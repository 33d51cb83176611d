import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as fs from 'node:fs';
import * as path from 'node:path';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startDevFleet } from './testing/dev-fleet.ts';

const { dev, folder, ready, stop } = await startDevFleet();
after(stop);

const isAlive = (pid: number): boolean => {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
};

test('when dev is killed, its services shut down gracefully', async () => {
  const pids = [ready.gateway, ...ready.brokers, ...ready.controllers].map(({ pid }) => pid);
  dev.kill('SIGKILL');
  await once(dev, 'exit');
  // They are nobody's children now: nothing tells of their end.
  await waitFor('all nodes have exited', () => !pids.some(isAlive));
  for (const name of ['gateway-1', 'broker-1', 'broker-2', 'controller-1']) {
    const log = fs.readFileSync(path.join(folder, 'logs', `${name}.log`), 'utf8');
    assert.match(log, /"message":"stopped"}\n$/, name);
  }
});
