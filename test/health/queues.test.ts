/** The conditions of queues and transactions, their remedies, and who sees them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { NonRetriableError } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { execute } from '../../apps/cli/src/testing/terminal.ts';
import { cleared, conditionsOf, raised } from './conditions.ts';

const single = {
  controllers: 1,
  brokers: 1,
  settings: { broker: { 'groups.partitions': 1, 'transactions.partitions': 1 } },
};

async function addDeadJob(client, name) {
  await client.admin.queues.create(name);
  const queue = client.queue(name);
  await queue.add('job');
  await using _worker = queue.work(() => Promise.reject(new NonRetriableError('no')), { onError: () => undefined });
  const isDead = async () => (await client.admin.queues.describe(name)).dead === 1;
  await waitFor('the job to die', isDead);
}

test('jobs without workers and dead jobs are warnings until they are handled', async () => {
  await using fleet = await startFleet(single);
  const { client, clock } = fleet;
  await addDeadJob(client, 'emails');
  const { subject, message, unhealthy } = await raised(client, 'QUEUE_DEAD_JOBS');
  assert.deepEqual([subject, message, unhealthy], ['queue emails', 'queue emails has 1 dead job', false]);
  const { out } = await execute(['cluster', 'health'], { url: fleet.url });
  const [, command, runbook] = /QUEUE_DEAD_JOBS .*\n {2}try: .*?"fleetmq (.*)".*\n {2}see: (.*)/.exec(out);
  assert.equal(runbook, `${fleet.url}/docs/operating/runbooks.html#jobs-are-dead-or-late`);
  assert.equal((await execute(command.split(' '), { url: fleet.url })).code, 0);
  assert.deepEqual(await conditionsOf(client), []);
  assert.equal((await raised(client, 'QUEUE_UNATTENDED', clock)).subject, 'queue emails');
  await using _worker = client.queue('emails').work(() => undefined);
  await cleared(client);
});

test('a schedule whose job is refused is an error until its cause is corrected', async () => {
  await using fleet = await startFleet(single);
  const { client, clock } = fleet;
  await client.admin.queues.create('reports');
  const queue = client.queue('reports');
  await using _worker = queue.work(() => undefined);
  await queue.schedule('nightly', { everyMs: 1_000 }, 'x'.repeat(5_000));
  await client.admin.topics.configure('reports', { config: { 'max.message.bytes': '1024' } });
  assert.match(
    (await raised(client, 'SCHEDULE_FAILING', clock)).message,
    /queue reports.*"nightly".*max\.message\.bytes/,
  );
  await client.admin.topics.configure('reports', { remove: ['max.message.bytes'] });
  await cleared(client);
});

test('a queue whose partition has no leader is stalled until its broker returns', async () => {
  await using fleet = await startFleet({
    controllers: 1,
    brokers: 2,
    settings: { broker: { 'groups.partitions': 1, 'groups.replication-factor': 1 } },
  });
  const { client, clock } = fleet;
  await client.admin.queues.create('emails', { partitions: 2, replicationFactor: 1 });
  await client.admin.queues.describe('emails');
  const [{ leaderId }] = (await client.admin.topics.describe('__queues~state')).topic.partitions;
  await fleet.broker(3 - leaderId).stop();
  // Advancing the clock extends the session of a broker that has not unregistered.
  await raised(client, 'BROKER_FENCED');
  assert.match(
    (await raised(client, 'QUEUE_STALLED', clock)).message,
    /^queue emails is stalled: partition \d cannot be read/,
  );
  assert.match((await raised(client, 'TOPIC_UNAVAILABLE', clock)).message, /has \d+ unavailable partition/);
  await fleet.broker(3 - leaderId).start();
  await cleared(client, undefined, ['TOPIC_NOT_REPLICATED']);
});

test('a transaction that stays open is a warning until it is aborted', async () => {
  await using fleet = await startFleet({ ...single, topics: { orders: {} } });
  const { client, clock } = fleet;
  const producer = client.transactionalProducer({ transactionalId: 'checkout', transactionTimeoutMs: 900_000 });
  const { promise: end, resolve } = Promise.withResolvers();
  const sent = Promise.withResolvers();
  const transaction = producer.transaction(async (each) => {
    sent.resolve(await each.send('orders', 'a'));
    await end;
  });
  await sent.promise;
  assert.equal((await raised(client, 'TRANSACTION_OPEN', clock)).subject, 'transaction checkout');
  await client.admin.transactions.abort('checkout');
  await cleared(client);
  resolve();
  await assert.rejects(transaction);
});

test('a caller sees only the subjects that it may describe, but every error counts for a monitor', async () => {
  await using fleet = await startFleet({ ...single, secure: true });
  const { admin } = fleet.client;
  for (const name of ['mine', 'theirs']) await addDeadJob(fleet.client, name);
  await admin.drainBroker(1);
  const subjectsOf = async (user, resource) => {
    await admin.users.set(user, 'a long password');
    if (resource) await admin.acls.create({ principal: `User:${user}`, operation: 'DESCRIBE', ...resource });
    await using client = await connect({
      url: fleet.url,
      tls: { ca: fleet.security.ca },
      auth: { username: user, password: 'a long password' },
    });
    return (await conditionsOf(client)).map(({ subject }) => subject);
  };
  assert.deepEqual(await subjectsOf('nobody'), []);
  assert.deepEqual(await subjectsOf('app', { resourceType: 'topic', resourceName: 'mine' }), ['queue mine']);
  assert.deepEqual(await subjectsOf('operator', { resourceType: 'cluster' }), ['broker 1']);

  await fleet.client.queue('theirs').schedule('nightly', { everyMs: 1_000 }, 'x'.repeat(5_000));
  await admin.topics.configure('theirs', { config: { 'max.message.bytes': '1024' } });
  await raised(fleet.client, 'SCHEDULE_FAILING', fleet.clock);
  assert.deepEqual(await subjectsOf('nobody'), []);
  const login = ['--user', 'operator', '--tls-ca', fleet.security.caFile];
  const env = { FLEETMQ_PASSWORD: 'a long password' };
  const health = (...flags) => execute(['cluster', 'health', ...login, ...flags], { url: fleet.url, env });
  assert.match((await health()).out, /^ {2}SCHEDULE_FAILING affects 1 queue that you may not describe$/m);
  assert.equal((await health('--nodes')).code, 1, 'the broker is draining');

  await admin.drainBroker(1, { cancel: true });
  const nodes = await health('--nodes', '--exit-when-healthy');
  assert.match(nodes.out, /^healthy.*\nnot judged: SCHEDULE_FAILING affects/m);
  const outcomes = [nodes, await health('--nodes'), await health(), await health('-o', 'json')];
  assert.deepEqual(
    outcomes.map(({ code }) => code),
    [0, 0, 1, 1],
  );
  assert.doesNotMatch(JSON.stringify(outcomes), /theirs|nightly/);
});
