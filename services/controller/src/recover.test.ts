/** Tests recovery from the loss of a majority, over real sockets and disks (P24). */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { recoverQuorum } from './recover.ts';
import { registerBroker, TestCluster } from './testing/cluster.ts';
import { adminOf, votersToBe } from './testing/membership.ts';

test('P24: the last of three controllers recovers alone with the metadata, and accepts new members', async () => {
  await using cluster = await TestCluster.start({ count: 3 });
  const admin = adminOf(cluster, [1, 2, 3]);
  const broker = await registerBroker(cluster, 1);
  await admin.create('before');
  const { view } = (await cluster.leader()).node.stateMachine;
  const topicId = view.topicByName('before')?.topicId as never;
  const before = view.partition(topicId, 0);
  await waitFor('all to have it', () =>
    cluster.running.every(({ node }) => node.stateMachine.view.version === view.version),
  );
  for (const id of [1, 2, 3]) await cluster.stopOne(id, 'kill');
  await cluster.wipe(2);

  const config = cluster.config(1);
  await recoverQuorum(config, silentLogger);
  const { node } = await cluster.startOne(1);
  await waitFor('it to lead', () => node.leadership.isReady);
  const after = node.stateMachine.view.partition(topicId, 0);
  // Values that the lost controllers may have issued are not reissued.
  assert.ok((after?.leaderEpoch ?? 0) > (before?.leaderEpoch ?? 0) + 100);
  assert.ok(node.stateMachine.view.version > view.version + 1_000);
  assert.ok(node.stateMachine.view.cluster.nextProducerId > view.cluster.nextProducerId + 1_000_000n);
  await admin.create('after');
  // The broker's registration is still valid.
  assert.equal((await broker.heartbeat()).fenced, false);

  // A lost controller that returns after all is told that it was removed.
  const old = await cluster.startOne(3);
  await waitFor('the old one to be quiet', () => old.node.memberStatus.state === 'removed');
  await cluster.stopOne(3, 'kill');
  await cluster.wipe(3);
  for (const id of [2, 3]) {
    await cluster.startJoiner(id);
    await admin.add(id);
  }
  await votersToBe(cluster, [1, 2, 3]);

  // An added controller can recover too, although its quorum.peers does not list it.
  for (const id of [1, 2, 3]) await cluster.stopOne(id, 'kill');
  const added = cluster.config(2);
  const peers = `1@127.0.0.1:${cluster.addressOf(1).port}`;
  await recoverQuorum({ ...added, quorum: { ...added.quorum, peers } }, silentLogger);
  await cluster.startOne(2);
  assert.equal((await cluster.leader()).node.stateMachine.view.topicCount, 2);
});

test('a directory without metadata cannot be recovered', async () => {
  await using cluster = await TestCluster.start({ count: 1 });
  await cluster.stopOne(1, 'kill');
  await cluster.wipe(1);
  await assert.rejects(recoverQuorum(cluster.config(1), silentLogger), { code: 'INVALID_CONFIG' });
});
