/** P45: a controller that has restarted serves no metadata until it has what was committed while it was down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { supportedFeatures } from '@fleetmq/metadata';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { registerBroker, TestCluster } from './testing/cluster.ts';

async function firstMessageOf(cluster: TestCluster, id: number) {
  const request = { features: Object.fromEntries(supportedFeatures) };
  for await (const message of cluster.client(ControllerBrokerService, id).watchMetadata(request)) return message;
  assert.fail('the watch ended without a message');
}

test('a follower that is behind after a restart sends a new watcher only addresses, although it knows the leader', async (t) => {
  await using cluster = await TestCluster.start({ count: 3 });
  await registerBroker(cluster, 1);
  await waitFor('the first broker', () => cluster.one(3).node.stateMachine.image.brokers().length === 1);
  await cluster.stopOne(3, 'stop');
  await registerBroker(cluster, 2);

  const { node } = await cluster.startOne(3);
  const step = node.driver.step.bind(node.driver);
  const dropping = t.mock.method(node.driver, 'step', (message) =>
    message.type === 'MsgApp' ? undefined : step(message),
  );
  await waitFor('a heartbeat', () => node.leadership.leaderId !== 0);
  const early = await firstMessageOf(cluster, 3);
  assert.equal(early.snapshot, undefined);
  assert.equal(early.controllers.length, 3);
  assert.throws(() => node.loaded.image, { code: 'NOT_LEADER', retriable: true });

  dropping.mock.restore();
  const snapshot = await waitFor('a snapshot', async () => (await firstMessageOf(cluster, 3)).snapshot);
  assert.equal(snapshot.brokers.length, 2);

  // A gateway can still start after the quorum is lost.
  await cluster.stopOne(1, 'kill');
  await cluster.stopOne(2, 'kill');
  await waitFor('the loss of the leader', () => node.leadership.leaderId === 0);
  assert.deepEqual((await firstMessageOf(cluster, 3)).snapshot, snapshot);
});
