/** A broker joins a cluster under load, and `fleetmq cluster rebalance` gives it its share without losing a record. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { audit, History, Load } from '../replication/testing/load.ts';

test('a new broker gets its share of topics, queues and internal topics, and no record is lost', async () => {
  const settings = {
    broker: { 'groups.partitions': 8, 'replica.lag-time-max-ms': 60_000 },
    controller: { 'broker.slow-ms': 0 },
  };
  await using fleet = await startFleet({ controllers: 1, brokers: 4, settings });
  const { client } = fleet;
  const { succeed, execute } = commandsFor(fleet.url);
  const rebalance = async (...flags) => JSON.parse(await succeed(['cluster', 'rebalance', '-o', 'json', ...flags]));
  await fleet.broker(4).stop();
  await waitFor('broker 4 to be removed', () => succeed(['broker', 'remove', '4', '--yes']), { retryErrors: true });
  await client.admin.topics.create('orders', { partitions: 12 });
  await succeed(['queue', 'create', 'jobs', '--partitions', '8']);
  await succeed(['group', 'seek', 'readers', '-t', 'orders', '--to', 'earliest']);
  const history = new History();
  await using load = new Load(client, { history, topic: 'orders', partitions: 12, name: 'load', rate: 100 });
  await waitFor('the first acknowledgments', () => load.isWritableSince(0));
  await fleet.broker(4).start();
  await fleet.waitForActiveBrokers(4);

  assert.equal((await execute(['cluster', 'rebalance'])).code, 2);
  const plan = await rebalance('--dry-run');
  assert.ok(plan.bytesToCopy > 0);
  const { brokers, moves, replicaMoves, balanced } = await rebalance('--yes', '--batch-size', '12');
  assert.deepEqual([brokers, balanced], [plan.brokers, true]);
  assert.deepEqual(brokers[3].replicas, { before: 0, after: replicaMoves });
  for (const kind of ['replicas', 'leaders']) {
    const counts = brokers.map((broker) => broker[kind].after);
    assert.ok(Math.max(...counts) - Math.min(...counts) <= 1, `${kind}: ${counts}`);
  }
  for (const name of ['orders', 'jobs', '__groups']) {
    assert.ok(
      moves.some(({ topic, targetReplicas }) => topic === name && targetReplicas.includes(4)),
      name,
    );
  }
  assert.match(await succeed(['cluster', 'rebalance', '--yes']), /\nnothing has to move\n$/);

  const sinceMs = performance.now();
  await waitFor('writes after the rebalance', () => load.isWritableSince(sinceMs));
  await load.stop();
  assert.deepEqual(load.failures, []);
  assert.deepEqual((await audit(client, 'orders', history)).findings, []);
});
