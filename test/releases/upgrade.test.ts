/** Follows docs/operating/upgrades.md under load, starting from the real code of the last release. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf } from '@fleetmq/testkit';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { audit, History, Load } from '../replication/testing/load.ts';
import { checkOut, hasCommit, lastRelease } from './testing/checkout.ts';

const topic = 'orders';
const partitions = 3;
const controllers = [1, 2, 3].map((id) => ['controller', id] as const);
const brokers = [1, 2, 3].map((id) => ['broker', id] as const);
const gateway = ['gateway', 1] as const;
const patiently = { intervalMs: 50, retryErrors: true };
const acl = { principal: 'User:app', operation: 'READ', resourceType: 'topic', resourceName: topic } as const;

const skip = !hasCommit(lastRelease) && 'needs the git history';

test('the last release is upgraded, rolled back and upgraded again', { skip }, async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'fleetmq-upgrade-'));
  checkOut(lastRelease, join(directory.path, 'release'));
  const released = (role) => join(directory.path, 'release/services', role, 'src/main.ts');
  let build = released;
  const crashes = [];
  await using fleet = await startFleetProcesses({
    dataFolder: join(directory.path, 'data'),
    entryPoint: (role) => build(role),
    onUnexpectedEnd: ({ role, id }) => crashes.push(`${role} ${id}`),
  });
  await using client = await connect({ url: fleet.url });
  const { admin } = client;
  await waitFor('three brokers', async () => (await admin.clusterMetadata()).brokers.length === 3, patiently);
  await admin.topics.create(topic, { partitions, replicationFactor: 3 });
  const history = new History();
  await using load = new Load(client, { history, topic, partitions, name: 'load', rate: 10 });

  async function roll(next, nodes) {
    build = next;
    for (const [role, id] of nodes) {
      await fleet.restart(role, id);
      const restartedMs = performance.now();
      const isInSync = async () =>
        (await admin.topics.describe(topic)).topic.partitions.every(
          ({ inSyncReplicas }) => inSyncReplicas.length === 3,
        );
      const isHealthy = async () => load.isWritableSince(restartedMs) && (await isInSync());
      await waitFor(`writes and full ISRs after the restart of ${role} ${id}`, isHealthy, patiently);
    }
  }
  const feature = async () => (await admin.features.list()).find(({ name }) => name === 'metadata.version');
  const { level } = await feature();
  const leadFromFirst = () =>
    waitFor('controller 1 to lead', async () => (await admin.transferController(1)) === 1, patiently);

  await roll(mainOf, controllers.slice(0, 1));
  await leadFromFirst();
  await admin.describeCluster();
  await admin.acls.create(acl);
  await admin.topics.create('created-in-between');
  // No mix of versions may write a conditional append unconditionally.
  const append = () => client.append('created-in-between', 0, [{ value: 'a' }], { expectedOffset: 5 });
  const pastEnd = { code: 'OFFSET_OUT_OF_RANGE' };
  await assert.rejects(append(), pastEnd);
  await roll(mainOf, [...controllers.slice(1), ...brokers, gateway]);
  await assert.rejects(append(), pastEnd);

  // One node of each role shows that the release opens what today's code has written.
  await roll(released, [gateway, brokers[0], controllers[0]]);
  await leadFromFirst();
  assert.equal((await admin.topics.describe('created-in-between')).topic.name, 'created-in-between');

  await roll(mainOf, [controllers[0], brokers[0]]);
  // The old gateway alone holds the level back.
  await waitFor('the gateway to count', async () => (await feature()).supportedLevel === level, patiently);
  await admin.features.update();
  assert.equal((await feature()).level, level);
  await roll(mainOf, [gateway]);
  await admin.features.update();
  const { limitedBy, next } = await feature();
  assert.deepEqual({ limitedBy, next }, { limitedBy: [], next: '' });
  await admin.acls.create(acl);
  const isServed = async () => {
    using kafka = await connectWire(fleet.url);
    return (await kafka.fetch(topic)).values.length > 0;
  };
  await waitFor('a Kafka client to read the records', isServed, patiently);

  await load.stop();
  assert.deepEqual({ crashes, failures: load.failures }, { crashes: [], failures: [] });
  assert.deepEqual((await audit(client, topic, history)).findings, []);
});
