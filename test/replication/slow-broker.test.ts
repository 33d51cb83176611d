/** The runbook "A broker is slow", with real processes and a disk that takes 400 ms per write. */
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { connect } from '@fleetmq/client/node';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf } from '@fleetmq/testkit';
import { SlowIo } from '../../bench/availability/slow-io.ts';
import { audit, History, Load } from './testing/load.ts';

const cli = fileURLToPath(new URL('../../apps/cli/src/main.ts', import.meta.url));
const skip = (process.platform !== 'linux' || spawnSync('cc', ['--version']).status !== 0) && 'needs Linux and cc';
const topic = 'events';
const wait = { timeoutMs: 120_000, intervalMs: 200 };

/** Starts a cluster under load, and waits until broker 3 is demoted. */
async function startDemoted(stack: AsyncDisposableStack, broker = []) {
  const folder = stack.use(mkdtempDisposableSync(join(tmpdir(), 'fleetmq-slow-')));
  const io = new SlowIo(folder.path);
  const fleet = stack.use(
    await startFleetProcesses({
      controllers: 1,
      dataFolder: folder.path,
      entryPoint: mainOf,
      throughOf: (role, id) => io.through(role, id),
      flags: { controller: ['--balance.interval-ms=1000'], broker },
    }),
  );
  const client = stack.use(await connect({ url: fleet.url }));
  await client.admin.topics.create(topic, { partitions: 3, replicationFactor: 3 });
  const history = new History();
  const load = stack.use(new Load(client, { history, topic, partitions: 3, name: 'load', rate: 30 }));
  const health = () => promisify(execFile)(process.execPath, [cli, 'cluster', 'health', '--url', fleet.url]);
  const partitions = async () => (await client.admin.topics.describe(topic)).topic.partitions;
  const writesWith = async (isr: string): Promise<void> => {
    const isReached = async () => (await partitions()).every((each) => each.inSyncReplicas.toSorted().join() === isr);
    await waitFor(`every ISR to be ${isr}`, isReached, wait);
    const sinceMs = performance.now();
    await waitFor(`writes with the ISR ${isr}`, () => load.isWritableSince(sinceMs), wait);
  };
  await writesWith('1,2,3');

  io.slowDisk('broker', 3);
  await writesWith('1,2');
  return { io, fleet, client, history, load, health, partitions, writesWith };
}

test('a demoted broker is not throttled, and health reports when too few replicas remain', { skip }, async () => {
  await using stack = new AsyncDisposableStack();
  const { fleet, load, health, writesWith } = await startDemoted(stack, ['--replica.catch-up-bytes-per-second=1']);
  await fleet.kill('broker', 1);
  await writesWith('2,3');
  await load.stop();
  await fleet.kill('broker', 3);
  const isReported = ({ stdout }) => /3 partitions below min.insync.replicas/.test(stdout);
  await waitFor('the report', () => health().then(() => false, isReported), wait);
});

test('a slow broker is demoted, stands in for a killed one, and returns', { skip }, async () => {
  await using stack = new AsyncDisposableStack();
  const { io, fleet, client, history, load, health, partitions, writesWith } = await startDemoted(stack);
  await assert.rejects(health(), { stdout: /broker 3 is demoted because its disk/ });

  await fleet.kill('broker', 1);
  await writesWith('2,3');
  await fleet.restart('broker', 1);
  await writesWith('1,2');

  io.repairDisk('broker', 3);
  await writesWith('1,2,3');
  await waitFor('broker 3 to lead', async () => (await partitions()).some(({ leaderId }) => leaderId === 3), wait);
  await waitFor('a healthy cluster', health, { ...wait, retryErrors: true });

  await load.stop();
  assert.deepEqual(load.failures, []);
  assert.deepEqual((await audit(client, topic, history)).findings, []);
});
