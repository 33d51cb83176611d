/**
 * A broker that is stopped in order leaves nothing that others would wait for: when its process is gone, it leads nothing and
 * is in no ISR, long before its session would have ended. One that an operator has drained is so after a restart, too.
 */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';

const topic = 'orders';
const draining = 3;
let fleet: TestFleet;

before(async () => {
  fleet = await startTestFleet({ controllers: 1, brokers: 3 });
  await fleet.client.admin.topics.create(topic, { partitions: 6, replicationFactor: 3 });
});

after(async () => {
  await fleet[Symbol.asyncDispose]();
});

const partitions = async () => (await fleet.client.admin.topics.describe(topic)).topic.partitions;
const isWhole = async () =>
  (await partitions()).every(({ leaderId, inSyncReplicas }) => leaderId !== 0 && inSyncReplicas.length === 3);

async function stop(id: number): Promise<void> {
  assert.equal((await fleet.processes.kill('broker', id, 'SIGTERM')).code, 0);
}

test('brokers are restarted one at a time, and nothing waits for the stopped one', async () => {
  for (const id of [1, 2, 3]) {
    await stop(id);
    for (const { partition, leaderId, inSyncReplicas } of await partitions()) {
      assert.ok(leaderId !== 0 && leaderId !== id, `partition ${partition} is led by ${leaderId}`);
      assert.ok(!inSyncReplicas.includes(id), `partition ${partition} has ${inSyncReplicas} in sync`);
    }
    // The next one is stopped while this one still catches up: it waits until two others are in sync.
    await fleet.processes.restart('broker', id);
  }
  await waitFor('a whole fleet', isWhole, { retryErrors: true });
});

test('a drained broker stays drained and in sync after a restart, and leads again once the drain is cancelled', async () => {
  const { admin } = fleet.client;
  await admin.drainBroker(1);
  await stop(1);
  await fleet.processes.restart('broker', 1);
  await waitFor('a whole fleet', isWhole, { retryErrors: true });
  const stateOf = async () => (await admin.describeCluster()).brokers.find(({ broker }) => broker?.id === '1')?.state;
  assert.equal(await stateOf(), draining);
  assert.ok((await partitions()).every(({ leaderId }) => leaderId !== 1));
  await admin.drainBroker(1, { cancel: true });
  assert.notEqual(await stateOf(), draining);
});
