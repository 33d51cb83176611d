/** Publish and Pull as a plain HTTP client calls them on a secured cluster: logins, statuses, ACLs and quotas. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:https';
import { json } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { createClient } from '@connectrpc/connect';
import { createConnectTransport, createGrpcWebTransport } from '@connectrpc/connect-web';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { ServerReflection } from '@fleetmq/gen/grpc/reflection/v1/reflection';
import { deriveCredential } from '@fleetmq/security/scram';
import {
  clientListeners,
  grantOf,
  outcomeOf,
  partitionOf,
  startAccessCluster,
} from '../security/testing/access-cluster.ts';
import { numbered, textsOf } from './testing/calls.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
const { fleet, root } = cluster;
setDefaultCACertificates([fleet.security.ca]);
const basic = ({ name, password }) => ({ authorization: `Basic ${btoa(`${name}:${password}`)}` });
const app = await cluster.user('app', 'READ topic', 'WRITE topic', 'READ group');
const messages = numbered(1);
await cluster.createTopics('orders');

/** Without a content-length, the Connect library serves the call instead of the fast path. */
const paths = { fast: {}, library: { 'transfer-encoding': 'chunked' } };

async function post(user, name, body, more = {}) {
  const headers = { 'content-type': 'application/json', ...(user && basic(user)), ...more };
  const url = new URL(name, `${fleet.url}/fleetmq.v1.MessageService/`);
  const [response] = await once(request(url, { method: 'POST', headers }).end(JSON.stringify(body)), 'response');
  assert.equal(response.headers['www-authenticate'], undefined);
  return { status: response.statusCode, ...(await json(response)) };
}

for (const [topic, headers] of Object.entries(paths)) {
  test(`on the ${topic} path, JSON has zero values, and failures are HTTP statuses`, async () => {
    await cluster.createTopics(topic);
    const call = (name, body) => post(app, name, { topic, ...body }, headers);
    assert.deepEqual((await call('Pull', { wait: '0s' })).messages, []);
    assert.deepEqual(await call('Publish', { messages }), { status: 200, receipts: [{ partition: 0, offset: '0' }] });
    assert.partialDeepStrictEqual((await call('Pull', { as_text: true })).messages, [
      { key: '', text: '0', partition: 0, offset: '0' },
    ]);
    for (const [name, body, status, reason] of [
      ['Publish', { messages: [{ value: 'x' }] }, 400, /"value" is unknown/],
      ['Pull', { groupId: 'g' }, 400, /"groupId" is unknown/],
      ['Publish', { messages: [{ data: 'two teas' }] }, 400, /^messages\[0\]\.data must be a string in base64/],
      ['Pull', { wait: 5 }, 400, /^wait must be a string of seconds/],
      ['Pull', { cursor: 'x' }, 400, /cursor/],
      ['Publish', { topic: 'absent', messages }, 404, /absent/],
      ['Pull', { topic: 'absent' }, 404, /absent/],
    ]) {
      const response = await call(name, body);
      assert.match(response.message, reason);
      assert.equal(response.status, status);
    }
    for (const user of [undefined, { ...app, password: 'wrong' }]) {
      assert.equal((await post(user, 'Pull', { topic }, headers)).status, 401);
    }
  });
}

test('other services still need the version header, and omit zero values', async () => {
  const call = (headers) =>
    post(
      app,
      '/rustmq.client.ConsumerService/Fetch',
      { partitions: [{ topicPartition: partitionOf('orders') }] },
      headers,
    );
  assert.equal((await call({})).status, 400);
  assert.deepEqual((await call({ 'connect-protocol-version': '1' })).partitions[0].topicPartition, { topic: 'orders' });
});

test('every request that a browser sends without a preflight is refused', async () => {
  for (const type of [
    '',
    'application/x-www-form-urlencoded',
    'multipart/form-data',
    'text/plain; application/json',
    'application/json, text/plain',
  ]) {
    const { status, message } = await post(app, 'Publish', { topic: 'orders', messages }, { 'content-type': type });
    assert.equal(status, 415, type);
    if (type.includes('form')) assert.match(message, /send content-type: application\/json \(curl --json\)/);
  }
  const url = `${fleet.url}/fleetmq.v1.MessageService/Pull?encoding=json&message={"topic":"orders"}`;
  assert.equal((await fetch(url, { headers: basic(app) })).status, 405);
  assert.equal((await fetch(url, { method: 'POST', headers: basic(app), body: Buffer.from('{}') })).status, 415);
});

test('a record of the maximum size can be pulled as JSON, even if every byte is escaped', async () => {
  const [topic, bytes] = ['large', 3 * 1024 * 1024];
  await fleet.client.admin.topics.create(topic, { partitions: 1, config: { 'max.message.bytes': String(bytes) } });
  const text = '\x01'.repeat(bytes - 100);
  await createClient(MessageService, app.gateway.transport).publish({ topic, messages: [{ text }] });
  for (const headers of Object.values(paths)) {
    assert.ok((await post(app, 'Pull', { topic, asText: true }, headers)).messages[0].text === text);
  }
  assert.ok((await post(app, 'Pull', { topic })).messages[0].data === btoa(text));
});

test('stubs publish and pull in a group over every protocol, and reflection lists the service', async () => {
  const baseUrl = fleet.url;
  const transports = {
    grpc: cluster.dial('gateway').transport,
    web: createGrpcWebTransport({ baseUrl }),
    json: createConnectTransport({ baseUrl }),
  };
  for (const [topic, transport] of Object.entries(transports)) {
    await cluster.createTopics(topic);
    const [stub, options] = [createClient(MessageService, transport), { headers: basic(app) }];
    await stub.publish({ topic, messages }, options);
    assert.deepEqual(textsOf(await stub.pull({ topic, group: topic, asText: true, wait: { seconds: 20n } }, options)), [
      '0',
    ]);
  }
  const reflect = (messageRequest) =>
    outcomeOf(root.transport, ServerReflection.method.serverReflectionInfo, { messageRequest });
  assert.match(await reflect({ case: 'listServices', value: '' }), /fleetmq\.v1\.MessageService/);
  assert.match(await reflect({ case: 'fileContainingSymbol', value: MessageService.typeName }), /fileDescriptorProto/);
});

test('a Basic caller is forwarded and creates tokens, which end with its password or user, as its streams do', async () => {
  for (const listener of clientListeners) {
    const user = await cluster.user(`at-${listener}`, 'READ topic', 'CREATE token', 'CREATE topic');
    const { name } = user;
    const [headers, principal] = [basic(user), `User:${name}`];
    const { auth, consumer } = cluster.dial(listener, { headers });
    assert.partialDeepStrictEqual(await auth.whoAmI({}), { principal, method: 'password' });
    await assert.rejects(auth.logout({}), { code: 'INVALID_REQUEST', message: /change the password/ });
    await cluster.dial('gateway', { headers }).admin.createTopic({ name, partitionCount: 1, replicationFactor: 1 });
    assert.ok(cluster.audit({ principal, rpc: 'CreateTopic' }).some(({ via }) => via));
    const scoped = cluster.dial(listener, await auth.createToken({ scope: [grantOf('READ topic orders')] }));
    assert.equal((await scoped.auth.whoAmI({})).principal, principal);

    const subscription = { partitions: [{ topicPartition: partitionOf('orders') }], heartbeatInterval: { nanos: 1e8 } };
    const stream = consumer.subscribe(subscription)[Symbol.asyncIterator]();
    await stream.next();
    if (listener === 'broker') await fleet.client.admin.users.delete(name);
    else await root.admin.upsertScramUser({ name, ...(await deriveCredential('new', { iterations: 4_096 })) });
    const refused = { code: 'UNAUTHENTICATED' };
    await assert.rejects(Array.fromAsync({ [Symbol.asyncIterator]: () => stream }), refused);
    await assert.rejects(auth.whoAmI({}), refused);
    await assert.rejects(scoped.auth.whoAmI({}), refused);
    for (const secret of [user.password, headers.authorization]) assert.ok(!cluster.output.join().includes(secret));
  }
});

test("another user's cursor neither reads cached messages nor commits", async () => {
  const topic = 'private';
  await cluster.createTopics(topic);
  await post(app, 'Publish', { topic, messages: numbered(3) });
  const stranger = await cluster.user('stranger', 'READ topic orders', 'READ group');
  const outsider = await cluster.user('outsider', 'READ topic', 'READ group own');
  for (const [user, group, allowed] of [
    [stranger, '', { topic: 'orders' }],
    [stranger, 'a', { topic: 'orders' }],
    [outsider, 'b', { group: 'own' }],
  ]) {
    const { cursor, messages } = await post(app, 'Pull', { topic, group, maxMessages: 1 });
    assert.equal(messages.length, 1);
    for (const leave of [false, true])
      assert.equal((await post(user, 'Pull', { topic, group, cursor, leave })).status, 403);
    assert.equal((await post(user, 'Pull', { topic, group, cursor, ...allowed })).status, 400);
    if (group !== '') assert.equal((await root.consumer.fetchOffsets({ groupId: group })).offsets[0].offset, 0n);
  }
});

test('a member that loses READ while it waits gets no message', async () => {
  const topic = 'revoked';
  await cluster.createTopics(topic);
  const user = await cluster.user('waiter', 'READ topic revoked', 'READ group');
  const { cursor } = await post(user, 'Pull', { topic, group: topic, wait: '0s' });
  const waiting = post(user, 'Pull', { topic, group: topic, cursor, wait: '30s' });
  await post(user, 'Pull', { topic, wait: '0.2s' });
  await cluster.revoke('waiter', 'READ topic revoked');
  await post(app, 'Publish', { topic, messages });
  assert.equal((await waiting).status, 403);
});

test('a grant on one partition allows publishing only to it, and no Pull', async () => {
  const topic = 'split';
  await fleet.client.admin.topics.create(topic, { partitions: 2 });
  const user = await cluster.user('partial', 'READ topic split 0', 'WRITE topic split 0', 'READ group');
  const keyed = numbered(10, (n) => ({ key: `k${n}` }));
  assert.equal((await post(user, 'Publish', { topic, messages: keyed })).status, 403);
  assert.deepEqual((await post(app, 'Pull', { topic, wait: '0s' })).messages, []);
  for (let n = 0; n < 8; n++) assert.equal((await post(user, 'Publish', { topic, messages })).receipts[0].partition, 0);
  for (const group of ['', topic]) assert.equal((await post(user, 'Pull', { topic, group })).status, 403);
});

test('Publish counts against the produce quota of its user and client ID', async () => {
  await root.admin.setQuotas({ quotas: [{ user: 'app', clientId: 'bulk', produceBytesPerSecond: 1_000n }] });
  const body = { topic: 'orders', messages: [{ text: 'x'.repeat(100_000) }] };
  const publish = (clientId) => post(app, 'Publish', { ...body, clientId }, { 'connect-timeout-ms': 5_000 });
  assert.equal((await publish('bulk')).status, 200);
  assert.partialDeepStrictEqual(await publish('bulk'), { status: 429, message: 'user app is over its produce quota' });
  assert.equal((await publish('web')).status, 200);
});
