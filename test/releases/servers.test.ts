/** A release's servers start from their data directories as the same cluster. Their clocks start when they were frozen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { valuesOf, write } from '../backup/cluster.ts';
import { startupCaches } from '../deploy/testing/startup-caches.ts';
import { untilCanLoseServer } from '../servers/testing/machines.ts';
import { needsLoopbackNetwork } from '../servers/testing/network.ts';
import { inheritedSettings, serverValues } from './testing/contents.ts';
import { frozenMachines } from './testing/frozen-machines.ts';
import { releases, unpack } from './testing/release.ts';

const setClock = `--import=${import.meta.resolve('./testing/set-clock.ts')}`;

for (const { version, servers: frozen } of releases().filter((release) => 'servers' in release)) {
  test(`the servers of release ${version}`, needsLoopbackNetwork, async (t) => {
    await using opened = new AsyncDisposableStack();
    const NODE_OPTIONS = `${startupCaches.NODE_OPTIONS ?? ''} ${setClock}`;
    const env = { NODE_OPTIONS, BEHIND_MS: String(Date.now() - frozen.writtenAtMs) };
    const machines = await frozenMachines(opened, { env });
    unpack(frozen, machines.directory);
    // Without settings, each server takes its ID, its address and its mode from cluster.json.
    await Promise.all([1, 2, 3].map((machine) => machines.start(machine)));
    const client = await machines.connect(3);
    const { admin } = client;
    const replicasOf = async (name) =>
      (await admin.topics.describe(name)).topic.partitions.map((each) => each.replicas);

    await t.test('the cluster has its servers and its records', async () => {
      assert.partialDeepStrictEqual(
        (await untilCanLoseServer(client)).servers,
        [1, 2, 3].map((id) => ({ id, host: machines.addressOf(id), state: 'member', isUp: true, isVoter: true })),
      );
      await write(client, 'orders', ['new']);
      assert.deepEqual(await valuesOf(client, 'orders'), [...serverValues, 'new']);
    });

    await t.test('the planner leaves a chosen replication factor and assigned replicas alone', async () => {
      assert.partialDeepStrictEqual((await admin.servers.list()).leftAlone, [{ topic: 'single' }]);
      assert.deepEqual(await replicasOf('single'), [[1]]);
      assert.deepEqual(await replicasOf('placed'), Array(3).fill([3, 2, 1]));
    });

    await t.test('a used invitation is refused, and an unused one admits a server with the next ID', async () => {
      const join = (invitation) => machines.join(4, invitation, ['--security.mode=open']);
      await assert.rejects(join(frozen.invitations.used), /has already been used/);
      assert.equal((await join(frozen.invitations.unused)).server.id, 4);
    });

    if (version === '0.7.0') return;

    await t.test('a server that joined still uses the settings that it inherited', async () => {
      await machines.stop(2);
      const lines = (await machines.ended(2)).stderr.split('\n');
      const entry = lines.find((line) => line.includes("using the cluster's settings"));
      assert.deepEqual(JSON.parse(entry).settings, inheritedSettings);
    });
  });
}
