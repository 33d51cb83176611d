/** `revokeTokens` ends one application's earlier tokens for one subject, and nothing else. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { createClient } from '@connectrpc/connect';
import { codec } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { grantOf, startAccessCluster } from '../security/testing/access-cluster.ts';

const stack = new AsyncDisposableStack();
const cluster = stack.use(await startAccessCluster());
after(() => stack.disposeAsync());
const { client: backend, url, security } = cluster.fleet;
const tls = { ca: security.ca };
await backend.admin.topics.create('chat', { partitions: 1, config: { erasable: true } });
const producer = backend.producer();

const scopeOf = (...keys) => keys.map((key) => ({ operation: 'ALL', resourceType: 'key', resourceName: 'chat', key }));
const tokenOf = async (subject, scope = scopeOf('room'), creator = backend) =>
  (await creator.createToken({ subject, scope })).token;
const pageOf = async (token) => stack.use(await connect({ url, tls, auth: { token } }));

function follow(page) {
  const feed = { values: [], error: undefined };
  const consumer = page.consumer({ topic: 'chat', onlyKeys: ['room'], from: 'earliest', value: codec.string });
  (async () => {
    for await (const { value } of consumer) feed.values.push(value);
  })().catch((error) => {
    feed.error = error;
  });
  return feed;
}

async function untilReceived(value, ...feeds) {
  await producer.send('chat', value, { key: 'room' });
  await waitFor(value, () => feeds.every(({ values, error }) => assert.ifError(error) ?? values.includes(value)));
}

test("it ends the subject's open streams and writes, and leaves other subjects, other applications and new tokens", async () => {
  await backend.admin.users.set('other-app', 'other-password');
  for (const grant of ['CREATE token other-app', 'READ topic chat'])
    await backend.admin.acls.create({ principal: 'User:other-app', ...grantOf(grant) });
  const other = stack.use(await connect({ url, tls, auth: { username: 'other-app', password: 'other-password' } }));
  const ann = await pageOf(await tokenOf('ann'));
  const revoked = follow(ann);
  const kept = [
    follow(await pageOf(await tokenOf('bob'))),
    follow(await pageOf(await tokenOf('ann', scopeOf('room'), other))),
  ];
  await untilReceived('before', revoked, ...kept);
  await backend.revokeTokens({ subject: 'ann' });
  await untilReceived('after', ...kept, follow(await pageOf(await tokenOf('ann'))));
  await waitFor('the feed to end', () => revoked.error);
  assert.deepEqual([revoked.error.code, revoked.values], ['UNAUTHENTICATED', ['before']]);
  await assert.rejects(ann.producer().send('chat', 'x', { key: 'room' }), { code: 'UNAUTHENTICATED' });
});

test('a page with a token function outlasts revocations in quick succession, until it loses its key', async () => {
  let [scope, calls] = [scopeOf('room'), 0];
  const feed = follow(await pageOf(() => tokenOf('cat', scope).finally(() => calls++)));
  for (let round = 0; round < 3; round++) {
    await untilReceived(`round ${round}`, feed);
    assert.equal(calls, round + 1);
    if (round === 2) scope = scopeOf('lobby');
    await backend.revokeTokens({ subject: 'cat' });
  }
  await waitFor('the feed to end', () => feed.error);
  assert.equal(feed.error.code, 'UNAUTHORIZED');
});

test('a long poll returns nothing that was written after the revocation', async () => {
  const { transport } = cluster.dial('gateway', { token: await tokenOf('dan', [grantOf('READ topic chat')]) });
  const [{ offset }] = await backend.admin.listOffsets('chat', 'latest');
  const partitions = [{ topicPartition: { topic: 'chat', partition: 0 }, fetchOffset: BigInt(offset) }];
  const rpc = createClient(ConsumerService, transport);
  const poll = rpc.fetch({ partitions, minBytes: 1, maxWait: { seconds: 25n } });
  const refused = assert.rejects(poll, /has been revoked/);
  // This follows the poll on the same connection, so the poll has been admitted.
  await rpc.fetch({ partitions });
  await backend.revokeTokens({ subject: 'dan' });
  await producer.send('chat', 'late', { key: 'room' });
  await refused;
});

test("no scoped token can revoke, and no end user's can erase", async () => {
  const page = await pageOf(await tokenOf('eve', [grantOf('ALL topic *'), ...scopeOf('room')]));
  const scoped = await pageOf((await backend.createToken({ scope: [grantOf('READ topic *')] })).token);
  for (const client of [page, scoped]) {
    await assert.rejects(client.revokeTokens({ subject: 'bob' }), { code: 'UNAUTHORIZED' });
    await assert.rejects(client.admin.erase('chat', { key: 'room' }), { code: 'UNAUTHORIZED' });
  }
  for (const subject of ['', undefined, '\n'])
    await assert.rejects(backend.revokeTokens({ subject }), { code: 'INVALID_REQUEST' });
});
