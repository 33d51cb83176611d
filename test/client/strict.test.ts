/** Every call refuses the keys that it does not know, also in nested options. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { connect, PostponeError, previewLoad, RetryLaterError } from '@fleetmq/client/node';
import { openTelemetry } from '@fleetmq/client/tracing';
import { connect as connectWeb } from '@fleetmq/client/web';
import { startFleet } from '@fleetmq/testkit';

const topics = { t: {}, copies: {}, kv: { config: { 'cleanup.policy': 'compact' } } };
const settings = { broker: { 'groups.partitions': 1, 'transactions.partitions': 1 } };
const fleet = await startFleet({ controllers: 1, brokers: 1, topics, settings });
after(() => fleet[Symbol.asyncDispose]());
await fleet.client.admin.queues.create('q');
const { url } = fleet;
const own = { colour: 'red' };
const record = { topic: 't', value: 'v' };
const acl = { principal: 'User:a', operation: 'READ', resourceType: 'topic', resourceName: 't' };

for (const [platform, open] of Object.entries({ node: connect, web: connectWeb })) {
  test(`every kind of call refuses an unknown key or a malformed option (${platform})`, async () => {
    await using client = await open({ url });
    const { admin } = client;
    const [producer, queue, table] = [client.producer(), client.queue('q'), await client.table('kv')];
    const transactional = client.transactionalProducer({ transactionalId: platform });
    const member = client.consumer({ topic: 't', group: 'g' });
    const unknown = [
      () => open({ url, ...own }),
      () => open({ url, auth: { token: 'a', ...own } }),
      () => client.whoAmI(own),
      () => client.close(own),
      () => client.producer(own),
      () => producer.send('t', 'v', own),
      () => producer.trySend('t', 'v', own),
      () => producer.send(record, own),
      () => producer.send([record, { ...record, ...own }]),
      () => producer.sendBatch([record], own),
      () => producer.flush(own),
      () => transactional.transaction(assert.fail, own),
      () => transactional.transaction((transaction) => transaction.send('t', 'v', own)),
      () => client.append('t', 0, [{ value: 'v', ...own }], { expectedOffset: 0 }),
      () => client.consumer({ topic: 't', ...own }),
      () => client.consumer({ topic: 't', group: 'g', until: { count: 1, ...own } }),
      () => client.consumer({ assignment: [{ topic: 't', partition: 0, from: 0, ...own }] }),
      () => member.run({ eachRecord() {}, retry: { attempts: 1, ...own } }),
      () => member.commit([], own),
      () => member.close(own),
      () => member.start(own),
      () => member.batches(own).next(),
      () => member.polls(own).next(),
      () => client.query({ topic: 't' }).toArray(own),
      () => client.queue('q', own),
      () => queue.add('v', own),
      () => queue.addMany([{ value: 'v', ...own }]),
      () => queue.work(assert.fail, own),
      () => queue.result('id', own),
      () => queue.schedule('s', { everyMs: 1000, ...own }, 'v'),
      () => client.table('kv', own),
      () => table.delete('k', own),
      () => client.query({ topic: 't', ...own }),
      () => client.events({ topic: 't', ...own }),
      () => client.load('t', 'a\n1\n', { format: 'csv', csv: own }),
      () => previewLoad('a\n1\n', { format: 'csv', ...own }),
      () => previewLoad('a\n1\n', { format: 'csv', csv: own }),
      () => openTelemetry(own),
      () => new RetryLaterError('later', { delayMs: 1, ...own }),
      () => new PostponeError('later', { delayMs: 1, holdQueue: true, ...own }),
      () => admin.topics.create('n', own),
      () => admin.groups.list(own),
      () => admin.groups.describe('g', own),
      () => admin.acls.create({ ...acl, ...own }),
      () => admin.queues.configure('q', { rateLimit: { max: 1, perMs: 1, ...own } }),
    ];
    for (const call of unknown) await assert.rejects(async () => call(), /does not accept "colour"/, String(call));
    const malformed = [
      () => producer.send('t', 'v', { timeoutMs: '5s' }),
      () => queue.work(assert.fail, { timeoutMs: 'long' }),
      () => admin.acls.create({ ...acl, partitions: 6 }),
      () => admin.acls.create({ ...acl, resourceType: 'group', partitions: [0] }),
      () => admin.groups.reset('g', 'earliest', { dryRun: 'no' }),
    ];
    for (const call of malformed) await assert.rejects(async () => call(), / is .*, expected/, String(call));
    await assert.rejects(admin.acls.create({ ...acl, type: 'deny' }), /"type": .*allow: false/);
    assert.throws(() => client.producer({ lingreMs: 1 }), /did you mean lingerMs/);
    assert.equal((await admin.listOffsets('t', 'latest'))[0].offset, 0);
  });
}

test('a client accepts its own results', async () => {
  await using client = await connect({ url });
  const { admin } = client;
  const producer = client.producer();
  await admin.topics.create('t', { ifNotExists: true, partitions: 1 });
  await producer.send('t', 'v', { key: undefined, timeoutMs: 30_000 });
  const range = { topic: 't', from: 'earliest', until: 'end' };
  for (const source of [client.consumer(range), client.query(range)]) {
    for await (const each of source) await producer.send({ ...each, topic: 'copies' });
  }
  assert.equal((await admin.listOffsets(await admin.listOffsets('copies', 'earliest'), 'latest'))[0].offset, 2);
  await admin.acls.create(acl);
  await admin.acls.delete(await admin.acls.list());
  assert.deepEqual(await admin.acls.list(), []);
});
