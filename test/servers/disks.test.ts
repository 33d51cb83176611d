/** What becomes of a server whose disk is wiped or put back from a snapshot. A refusal's advice is followed. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { untilCanLoseServer } from './testing/machines.ts';
import { needsLoopbackNetwork } from './testing/network.ts';
import { ThreeServers } from './testing/three.ts';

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
    const creating = three.client.admin.topics.create('later');
    await assert.rejects(three.client.ping({ timeoutMs: 8_000 }));
    assert.deepEqual(await (await three.machines.connect(1, { discoverGateways: false })).admin.topics.list(), []);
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
