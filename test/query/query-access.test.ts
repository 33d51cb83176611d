/** ACLs, token expiry and quotas on queries and events. test/security covers the refusal of each RPC. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { grantOf, recordFor, startAccessCluster } from '../security/testing/access-cluster.ts';
import { atOffset, QueryResults, streamingAt } from './testing/query-calls.ts';

const cluster = await startAccessCluster();
await cluster.createTopics('orders', 'secret');
const produce = (value: string) => cluster.root.producer.produce(recordFor('orders', value));
await produce('first');
after(() => cluster[Symbol.asyncDispose]());

const topics = ['orders'];
const isLive = ({ progress }) => progress?.live;
const forever = () => false;

async function reader(name: string, ...grants: string[]) {
  const user = await cluster.user(name, 'READ topic orders', ...grants);
  return { ...streamingAt(user.gateway.transport), user };
}

test('a query needs READ on each topic, also with a page token or later on its stream', async () => {
  const alice = await reader('alice');
  const { texts, records } = await alice.query({ topics });
  assert.deepEqual(texts, ['first']);
  assert.ok(records[0].timestampMs > Date.now() - 600_000, 'a record without a timestamp gets its append time');
  const denied = { code: 'UNAUTHORIZED', message: /may not READ topic "secret"/ };
  await assert.rejects(alice.query({ topics: ['orders', 'secret'] }), denied);

  const root = streamingAt(cluster.root.transport);
  using foreign = root.open({ topics: ['secret'], follow: true });
  const { pageToken } = (await foreign.until(isLive)).progress;
  assert.match((await alice.query({ topics, follow: true, pageToken })).error, /belongs to another request/);
  const starts = [topics, ['secret']].map((names) => ({ action: { case: 'start', value: { topics: names } } }));
  await assert.rejects(new QueryResults(alice.client.interactiveQuery(ReadableStream.from(starts))).until(), denied);

  for (const call of [alice.client.updateQuery, alice.client.closeQuery]) {
    await assert.rejects(call({ queryId: foreign.id }), /is not open at this gateway/);
  }
  await root.client.closeQuery({ queryId: foreign.id });
  assert.equal((await foreign.until()).done.reason, 'closed');
});

test('live, stopped and subscribed streams end when their ACL is deleted', async () => {
  const bob = await reader('bob');
  using live = bob.open({ topics, follow: true });
  await live.until(isLive);
  using stopped = bob.open({ topics, timeMax: { nanos: 1 } }, { keepOpen: true });
  await stopped.next('done');
  using events = await bob.subscribe({ topics });
  await cluster.revoke('bob', 'READ topic orders');
  await produce('hidden');
  for (const results of [live, stopped, events]) {
    await assert.rejects(results.until(forever), { code: 'UNAUTHORIZED' });
    assert.ok(!results.texts.includes('hidden'));
  }
});

test('streams end when their token expires, and resume without a gap', async () => {
  const carol = await reader('carol', 'CREATE token');
  const scope = [grantOf('READ topic orders')];
  const { token } = await carol.user.gateway.auth.createToken({ scope, lifetime: { seconds: 60n } });
  const expiring = streamingAt(cluster.dial('gateway', { token }).transport);
  using live = expiring.open({ topics, follow: true });
  await live.until(isLive);
  using events = await expiring.subscribe({ topics });
  cluster.fleet.clock.advance(60_000);
  for (const results of [live, events]) await assert.rejects(results.until(forever), { code: 'UNAUTHENTICATED' });
  await produce('meanwhile');
  const rest = await carol.query({ topics, follow: true, pageToken: live.progress.pageToken, limit: 1 });
  using resumed = await carol.subscribe({ topics, cursor: events.cursor });
  await resumed.until(({ records }) => records.length > 0);
  assert.deepEqual([rest.texts, resumed.texts], [['meanwhile'], ['meanwhile']]);
});

test('cluster events leave out the topics and groups that the caller may not describe', async () => {
  const dave = await reader('dave', 'DESCRIBE cluster', 'DESCRIBE topic dave-*', 'DESCRIBE group dave-*');
  using events = await dave.subscribe({ clusterEvents: ['topic', 'group'] });
  await cluster.createTopics('hidden', 'dave-topic');
  for (const groupId of ['hidden', 'dave-group']) {
    await cluster.root.consumer.joinGroup({ groupId, topics: ['hidden', 'dave-topic'] });
  }
  const { changes } = await events.until(({ changes }) => changes.some(({ group_id }) => group_id === 'dave-group'));
  assert.deepEqual(
    changes.map(({ kind, topic, assignment }) => [kind, topic ?? assignment]),
    [
      ['topic_created', 'dave-topic'],
      ['member_joined', [{ topic: 'dave-topic', partition: 0 }]],
    ],
  );
});

test('scanned bytes count against the consume quota, even if nothing matches', async () => {
  await produce('x'.repeat(200_000));
  const erin = await reader('erin');
  await cluster.root.admin.setQuotas({ quotas: [{ user: 'erin', consumeBytesPerSecond: 1_000n }] });
  using results = erin.open({ topics, filter: 'false' });
  await results.next('started');
  const fetch = () =>
    erin.user.gateway.consumer.fetch({ partitions: [] }, { timeoutMs: 120_000 }).catch((error) => error);
  await waitFor('the debt', async () => /erin is over its consume quota/.test((await fetch()).message));
  await cluster.root.admin.setQuotas({ quotas: [{ user: 'erin' }] });
  assert.equal((await results.until()).done.reason, 'end');
});

for (const kind of ['query', 'subscription']) {
  test(`a record that a ${kind} sends in place of a free heartbeat is charged`, async () => {
    const topic = `large-${kind}`;
    await cluster.createTopics(topic);
    // One read finds both records, so the second is ready when the first has used up the quota.
    const records = [{ value: Buffer.alloc(360_000) }, { value: Buffer.alloc(360_000) }];
    await cluster.root.producer.produce({ ...recordFor(topic), records });
    const { user, open, subscribe } = await reader(`throttled-${kind}`, `READ topic ${topic}`);
    await cluster.root.admin.setQuotas({ quotas: [{ user: user.name, consumeBytesPerSecond: 100n }] });
    const request = { topics: [topic], start: atOffset(0) };
    using results = kind === 'query' ? open(request) : await subscribe(request);
    await results.until(({ records }) => records.length === 2);
    const refusal = await user.gateway.consumer.fetch({ partitions: [] }).catch((error) => error);
    assert.equal(Math.round(refusal.retryAfterMs / 3_600_000), 2, 'each record costs an hour of the quota');
  });
}

test("one user cannot take all of a gateway's query slots", async () => {
  const [frank, grace] = [await reader('frank'), await reader('grace')];
  using open = new DisposableStack();
  for (let count = 0; count < 64; count++)
    await open.use(frank.open({ topics, limit: 1 }, { keepOpen: true })).next('done');
  assert.match((await frank.query({ topics })).error, /User:frank already has 64 .*query.per-user/);
  assert.equal((await grace.query({ topics })).done.reason, 'end');
});
