/** The client against a secured cluster whose sessions last 2 s: logins, renewal under load, and denials. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const sessions = { 'security.session-ms': 2000 };
const internalTopics = { 'groups.partitions': 1, 'transactions.partitions': 1 };
const fleet = await startFleet({
  controllers: 1,
  brokers: 3,
  secure: true,
  settings: { gateway: sessions, broker: { ...sessions, ...internalTopics } },
});
after(() => fleet[Symbol.asyncDispose]());
const { admin } = fleet.client;
const tls = { ca: fleet.security.ca };
const routes = { gateway: { url: fleet.url }, brokers: { brokers: fleet.brokers } };

const grant = (operation, resourceType, resourceName) => ({ operation, resourceType, resourceName, prefixed: true });
const ownResources = (prefix) => ['topic', 'group', 'transactional_id'].map((type) => grant('ALL', type, prefix));

/** Creates a user who may use the topics, groups and transactional IDs that begin with the user's name. */
async function addUser(username, topics = []) {
  const password = `password of ${username}`;
  await admin.users.set(username, password, { iterations: 4096 });
  const grants = [...ownResources(username), grant('CREATE', 'token', username)];
  await admin.acls.create(grants.map((each) => ({ ...each, principal: `User:${username}` })));
  for (const topic of topics) await admin.topics.create(topic, { partitions: 3 });
  return { username, password };
}

function read(topic) {
  const consumer = fleet.client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
  return Array.fromAsync(consumer, ({ value }) => value);
}

/** A retriable error would have ended as a timeout, so this also shows that the denial was not retried. */
const denied = (message) => ({ code: 'UNAUTHORIZED', retriable: false, message });
const refused = (message) => ({ code: 'UNAUTHENTICATED', retriable: false, message });

test('a password, a certificate and a token each give their identity, at the gateway and at brokers', async () => {
  const auth = await addUser('ann');
  const { cert, key } = await fleet.security.issue({ client: 'ann' });
  const scope = [grant('READ', 'topic', 'ann')];
  const { token } = await fleet.client.createToken({ scope });
  for (const route of Object.values(routes)) {
    const identify = async (options) => {
      await using client = await connect({ ...route, tls, ...options });
      const { principal, method, expiresAt, scope } = await client.whoAmI();
      assert.ok(expiresAt instanceof Date);
      return [principal, method, scope];
    };
    assert.deepEqual(await identify({ auth }), ['User:ann', 'password', []]);
    assert.deepEqual(await identify({ tls: { ...tls, cert, key } }), ['User:CN=ann', 'certificate', []]);
    assert.deepEqual(await identify({ auth: { token } }), ['User:admin', 'password', scope]);
    await assert.rejects(connect({ ...route, tls }), refused(/credentials are missing/));
  }
});

test('a user who may only create a topic gets no error for creating it', async () => {
  await admin.users.set('maker', 'secret', { iterations: 4096 });
  await admin.acls.create({ ...grant('CREATE', 'topic', 'made'), principal: 'User:maker' });
  await using client = await connect({ url: fleet.url, tls, auth: { username: 'maker', password: 'secret' } });
  assert.equal((await client.admin.topics.create('made', { partitions: 1 })).name, 'made');
  await assert.rejects(client.admin.topics.describe('made'), denied(/DESCRIBE/));
});

test('login returns a token to store, and logout revokes a token', async (t) => {
  const auth = await addUser('bo');
  await using client = await connect({ url: fleet.url, tls, ping: false });
  const { securityMode, methods } = await client.loginMethods();
  assert.deepEqual([securityMode, methods.includes('SCRAM-SHA-256')], ['secured', true]);
  await assert.rejects(client.login({ ...auth, password: 'wrong' }), refused(/^cannot log in as "bo"/));
  // The session cannot expire while the servers' clock is stopped.
  const nowMs = fleet.clock.wallMs();
  const stopped = t.mock.method(fleet.clock, 'wallMs', () => nowMs);
  const session = await client.login(auth);
  assert.ok(session.expiresAt > new Date(nowMs) && session.expiresAt <= new Date(Date.now() + 2000));
  await using stored = await connect({ url: fleet.url, tls, auth: { token: session.token } });
  assert.equal((await stored.whoAmI()).principal, 'User:bo');
  stopped.mock.restore();

  // This token outlives the test, so only the logout can explain a refusal.
  const { token } = await client.createToken({ scope: ownResources('bo') });
  await using first = await connect({ url: fleet.url, tls, auth: { token } });
  await first.logout();
  await assert.rejects(connect({ url: fleet.url, tls, auth: { token } }), refused(/invalid/));
  await client.logout();
  await assert.rejects(client.ping(), refused(/missing/));
});

test('the same password revokes nothing, and a password function outlasts a rotation that reaches it late', async () => {
  const { username, password: first } = await addUser('rota', ['rota']);
  const secret = { value: first, reads: 0 };
  const password = () => {
    secret.reads++;
    return secret.value;
  };
  await using client = await connect({ url: fleet.url, tls, auth: { username, password } });
  const { token } = await client.createToken({ scope: [grant('READ', 'topic', 'rota')] });
  await using browser = await connect({ url: fleet.url, tls, auth: { token } });
  await using consumer = client.consumer({ group: 'rota', topic: 'rota', from: 'earliest', value: codec.string });
  const records = consumer[Symbol.asyncIterator]();
  const producer = client.producer();
  const roundTrip = async (value) => (await Promise.all([records.next(), producer.send('rota', value)]))[0].value.value;

  await admin.users.set(username, first, { iterations: 4096 });
  assert.equal((await browser.whoAmI()).principal, 'User:rota');
  assert.equal(await roundTrip('before'), 'before');

  await admin.users.set(username, 'the second password', { iterations: 4096 });
  await assert.rejects(browser.whoAmI(), { code: 'UNAUTHENTICATED' });
  const { reads } = secret;
  const after = roundTrip('after');
  await waitFor('the old password has been refused', () => secret.reads > reads + 1);
  secret.value = '';
  const readsBeforeEmpty = secret.reads;
  await waitFor('the empty password has been read', () => secret.reads > readsBeforeEmpty + 1);
  secret.value = 'the second password';
  assert.equal(await after, 'after');
});

test('a consumer outlasts a token function that replaces a refused token late', async () => {
  const auth = await addUser('tardy', ['tardy']);
  await using owner = await connect({ url: fleet.url, tls, auth });
  const issue = async () => (await owner.createToken({ scope: [grant('READ', 'topic', 'tardy')] })).token;
  const secret = { value: await issue(), reads: 0 };
  const token = () => {
    secret.reads++;
    return secret.value;
  };
  await using client = await connect({ url: fleet.url, tls, auth: { token } });
  await using consumer = client.consumer({ topic: 'tardy', from: 'earliest', value: codec.string });
  await consumer.start();
  const next = consumer[Symbol.asyncIterator]().next();
  await using revoker = await connect({ url: fleet.url, tls, auth: { token: secret.value } });
  await revoker.logout();
  const { reads } = secret;
  await waitFor('the old token has been refused repeatedly', () => secret.reads > reads + 3);
  secret.value = await issue();
  await owner.producer().send('tardy', 'after');
  assert.equal((await next).value.value, 'after');
});

test('a wrong password is tried once for all calls, and renewals do not repeat PBKDF2', async (t) => {
  const auth = await addUser('cy');
  await fleet.client.ping();
  const deriveBits = t.mock.method(crypto.subtle, 'deriveBits');
  await using client = await connect({ url: fleet.url, tls, auth });
  const { expiresAt } = await client.whoAmI();
  await waitFor('the token is renewed', async () => (await client.whoAmI()).expiresAt > expiresAt, { intervalMs: 200 });
  assert.equal(deriveBits.mock.callCount(), 1);

  await using wrong = await connect({ url: fleet.url, tls, auth: { ...auth, password: 'wrong' }, ping: false });
  const calls = [wrong.ping(), wrong.admin.topics.list(), wrong.producer().send('cy', 'x')];
  const errors = [
    ...(await Promise.all(calls.map((call) => call.catch((error) => error)))),
    await wrong.ping().catch((error) => error),
  ];
  assert.equal(new Set(errors).size, 1);
  assert.deepEqual([errors[0].code, errors[0].retriable], ['UNAUTHENTICATED', false]);
});

/** Runs producers, a transactional pipeline and consumers on one client, until it has used four tokens. */
async function runLoad(client, name) {
  const expiries = new Set();
  const [safe, unsafe, copies] = [`${name}-safe`, `${name}-unsafe`, `${name}-copies`];
  const reading = { from: 'earliest', value: codec.string };
  const seen = { plain: [], group: [], copied: 0 };
  const plain = client.consumer({ topic: unsafe, ...reading });
  const member = client.consumer({ topic: safe, group: `${name}-group`, commitIntervalMs: 100, ...reading });
  const source = client.consumer({ topic: safe, group: `${name}-pipeline`, commit: 'manual', ...reading });
  const pipeline = client.transactionalProducer({ transactionalId: name });
  const consume = async (consumer, values) => {
    for await (const { value } of consumer) values.push(value);
  };
  const copy = async () => {
    for await (const { records } of source.batches()) {
      const work = (transaction) => transaction.send(records.map(({ value }) => ({ topic: copies, value })));
      await pipeline.transaction(work, { consumer: source });
      seen.copied += records.length;
    }
  };
  const consuming = Promise.all([consume(plain, seen.plain), consume(member, seen.group), copy()]);

  // Every tenth round is too large for the producer's stream, so both ways of sending meet the renewals.
  const producers = {
    [safe]: client.producer({ lingerMs: 0 }),
    [unsafe]: client.producer({ idempotent: false, lingerMs: 0 }),
  };
  const sent = [];
  const produce = async () => {
    for (let round = 1; expiries.size < 4; round++) {
      const values = Array.from({ length: 10 }, () => String(sent.push(String(sent.length)) - 1));
      const headers = { padding: 'x'.repeat(round % 10 === 0 ? 8000 : 1) };
      const send = ([topic, producer]) => values.map((value) => producer.send(topic, value, { key: value, headers }));
      const [{ expiresAt }] = await Promise.all([client.whoAmI(), ...Object.entries(producers).flatMap(send)]);
      expiries.add(expiresAt.getTime());
    }
    const counts = () => [seen.plain.length, seen.group.length, seen.copied];
    await waitFor('everything is consumed', () => Math.min(...counts()) >= sent.length);
    await client.close();
  };
  await Promise.all([produce(), consuming]);
  const lists = { plain: seen.plain, group: seen.group };
  for (const topic of [safe, unsafe, copies]) lists[topic] = await read(topic);
  // One comparison, so that a failure shows whether the producer or a consumer is at fault.
  const each = (toValues) => Object.entries(lists).map(([list, values]) => ({ list, values: toValues(values) }));
  assert.deepEqual(
    each((values) => values.toSorted((a, b) => a - b)),
    each(() => sent),
  );
}

test('with 2 s tokens under load, nothing is lost or duplicated and no error surfaces', {
  concurrency: true,
}, async (t) => {
  const cases = {
    'a password through the gateway': (auth) => ({ ...routes.gateway, auth }),
    'a password at the brokers': (auth) => ({ ...routes.brokers, auth }),
    'a token function': ({ username }) => {
      const token = async () =>
        (await fleet.client.createToken({ scope: ownResources(username), lifetimeMs: 2000 })).token;
      return { ...routes.gateway, auth: { token } };
    },
    // Such a client cannot renew in time, so the servers end its streams and refuse its calls.
    'a token function and a wrong clock': (auth) => {
      const clock = { monotonicMs: () => performance.now(), wallMs: () => Date.now() - 60_000 };
      return { ...cases['a token function'](auth), clock };
    },
  };
  const run = ([title, optionsOf], index) =>
    t.test(title, async () => {
      const name = `load${index}`;
      const auth = await addUser(name, [`${name}-safe`, `${name}-unsafe`, `${name}-copies`]);
      await using client = await connect({ ...optionsOf(auth), tls });
      await runLoad(client, name);
    });
  await Promise.all(Object.entries(cases).map(run));
});

for (const [name, route] of Object.entries(routes)) {
  test(`denials surface at once, and affect nothing else (${name})`, async () => {
    const [user, own, readOnly, hidden] = [`dee-${name}`, `dee-${name}-own`, `read-${name}`, `hidden-${name}`];
    const auth = await addUser(user, [own, readOnly, hidden]);
    await admin.acls.create({ principal: `User:${user}`, ...grant('READ', 'topic', readOnly) });
    await using client = await connect({ ...route, tls, auth });

    const producer = client.producer();
    for (const value of ['small', 'x'.repeat(20_000)]) {
      await Promise.all([
        assert.rejects(producer.send(readOnly, value), denied(/may not WRITE topic/)),
        assert.rejects(producer.send(hidden, value), denied(/may not DESCRIBE topic/)),
        producer.send(own, value),
      ]);
    }
    assert.equal((await read(own)).length, 2);

    const consume = (options) => Array.fromAsync(client.consumer({ from: 'earliest', ...options }));
    await assert.rejects(consume({ topic: hidden }), denied(/topic "hidden/));
    await assert.rejects(consume({ topic: hidden, group: user }), denied(/topic "hidden/));
    await assert.rejects(consume({ topic: own, group: 'others' }), denied(/group "others"/));
    const failing = { eachRecord: () => assert.fail('bad record'), deadLetterTopic: readOnly };
    const worker = client.consumer({ topic: own, group: user, from: 'earliest' });
    await assert.rejects(worker.run(failing), denied(/dead-letter topic.*may not WRITE/));

    const transact = (transactionalId, topic) =>
      client.transactionalProducer({ transactionalId }).transaction((transaction) => transaction.send(topic, 'x'));
    await assert.rejects(transact('others', own), denied(/transactional_id "others"/));
    await assert.rejects(transact(user, readOnly), denied(/may not WRITE topic/));
    await transact(user, own);
  });

  test(`losing a permission fails only its topic, and losing the password fails everything (${name})`, async () => {
    const [user, own, shared] = [`eve-${name}`, `eve-${name}-own`, `shared-${name}`];
    const auth = await addUser(user, [own, shared]);
    const acl = { principal: `User:${user}`, ...grant('ALL', 'topic', shared) };
    await admin.acls.create(acl);
    await using client = await connect({ ...route, tls, auth });
    const producer = client.producer({ lingerMs: 0 });
    const failureOf = (promise) =>
      promise.then(
        () => undefined,
        (error) => error,
      );
    const received = [];
    const follow = async (topic) => {
      for await (const record of client.consumer({ topic, from: 'earliest' })) received.push(record.topic);
    };
    const [ownEnd, sharedEnd] = [failureOf(follow(own)), failureOf(follow(shared))];
    let [sent, failure, removal] = [0, undefined, undefined];
    while (failure === undefined) {
      [failure] = await Promise.all([failureOf(producer.send(shared, 'x')), producer.send(own, String(sent++))]);
      if (received.includes(shared)) removal ??= admin.acls.delete(acl);
    }
    await removal;
    assert.deepEqual([failure.code, (await sharedEnd).code], ['UNAUTHORIZED', 'UNAUTHORIZED']);
    await producer.send(own, String(sent++));
    assert.equal((await read(own)).length, sent);

    await admin.users.set(user, 'another password', { iterations: 4096 });
    assert.match((await ownEnd).message, /^cannot log in as/);
    await assert.rejects(producer.send(own, 'x'), refused(/cannot log in as/));
  });
}
