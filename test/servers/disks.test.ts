/** What becomes of a server whose disk is full, wiped or put back from a snapshot. A refusal's advice is followed. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fillDisk, freeDisk } from '../../packages/testkit/src/chaos/small-disk.ts';
import { untilCanLoseServer } from './testing/machines.ts';
import { needsLoopbackNetwork } from './testing/network.ts';
import { ThreeServers } from './testing/three.ts';

const needsRoot = { skip: needsLoopbackNetwork.skip || (process.getuid() !== 0 && 'only root can mount a tmpfs') };

for (const mode of ['open', 'secured'] as const) {
  test(`a wiped first server founds no second cluster in ${mode} mode`, needsLoopbackNetwork, async () => {
    await using three = new ThreeServers(mode);
    await three.found();
    await three.grow(2, 3);
    await three.machines.stop(1, 'SIGKILL');
    three.wipe(1);
    await three.write();
    assert.match(await three.refusal(1, three.restart(1)), /directory is empty.*remove-server/);
    mkdirSync(three.machines.folderOf(1), { recursive: true });
    await three.replace(1);
    await three.assertComplete();
  });
}

test(
  'a server that was wiped while the others were down gets no write, and stops when they return',
  needsLoopbackNetwork,
  async () => {
    await using three = new ThreeServers('open');
    await three.found();
    await three.grow(2, 3);
    for (const machine of [1, 2, 3]) await three.machines.stop(machine, 'SIGKILL');
    three.wipe(1);
    const newcomer = three.restart(1);
    await newcomer;
    const creating = three.client.admin.createTopic('later');
    await assert.rejects(three.client.ping({ timeoutMs: 8_000 }));
    assert.deepEqual(await (await three.machines.connect(1, { discoverGateways: false })).admin.listTopics(), []);
    await Promise.all([three.restart(2), three.restart(3)]);
    assert.match(await three.refusal(1, newcomer), /belongs to another cluster.*remove-server 1/);
    await creating;
    await three.replace(1);
    await three.assertComplete();
  },
);

test(
  'a snapshot from before the growth, or from before the last changes, is refused',
  needsLoopbackNetwork,
  async () => {
    await using three = new ThreeServers('secured');
    const { machines } = three;
    const snapshot = join(machines.directory, 'snapshot');
    const takeSnapshot = async (machine) => {
      await machines.stop(machine);
      cpSync(machines.folderOf(machine), snapshot, { recursive: true });
      await three.restart(machine);
    };
    const putBack = async (machine) => {
      await machines.stop(machine);
      three.wipe(machine);
      renameSync(snapshot, machines.folderOf(machine));
      await three.write();
      return await three.refusal(machine, three.restart(machine));
    };
    await three.found();
    await takeSnapshot(1);
    await three.grow(2, 3);
    assert.match(await putBack(1), /from before the cluster grew.*remove-server 1/);
    await three.replace(1);

    // Only a leader that has seen the later log can tell.
    await takeSnapshot(3);
    await untilCanLoseServer(three.client);
    assert.match(await putBack(3), /old copy.*remove-server 3/);
    await three.replace(3);
    await three.assertComplete();
  },
);

test('a server with a full disk hands over its partitions, and gets them back with its space', needsRoot, async () => {
  await using three = new ThreeServers('open');
  const disk = three.machines.folderOf(3);
  mkdirSync(disk);
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=160m', 'tmpfs', disk]);
  using _mount = { [Symbol.dispose]: () => execFileSync('umount', ['-l', disk]) };
  await three.found();
  await three.grow(2, 3);
  const { admin } = three.client;
  const leads = async () =>
    (await admin.describeTopic('orders')).topic.partitions.some(({ leaderId }) => leaderId === 3);
  assert.ok(await leads());

  fillDisk(disk, 0);
  await waitFor('the verdict', async () => /disk of server 3 is full/.test((await admin.servers.list()).summary));
  await three.write();
  assert.equal(await leads(), false);

  freeDisk(disk);
  await untilCanLoseServer(three.client);
  await waitFor('its partition to return', leads);
  await three.machines.stop(1, 'SIGKILL');
  await three.assertComplete();
});
