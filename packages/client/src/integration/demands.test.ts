/** An evident demand works or is refused. A key that may be the application's own is ignored with one warning. */
import assert from 'node:assert/strict';
import { after, mock, test } from 'node:test';
import { connect } from '../node.ts';
import { KeyCheck } from '../producer/send-checks.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const cluster = await FakeCluster.start({ topics: { t: 1 } });
const client = await connect({ url: cluster.url });
const producer = client.producer({ lingerMs: 0 });
after(() => client.close().then(() => cluster[Symbol.asyncDispose]()));

const warnings: string[] = [];
mock.method(console, 'warn', (text) => warnings.push(text));

const record = { topic: 't', value: 'v' };
const transaction = { send() {}, commitOffsets() {} };
const sends = [
  (options) => producer.send('t', 'v', options),
  (options) => producer.trySend('t', 'v', options),
  (options) => producer.send(record, options),
  (options) => producer.send([record], options),
  (options) => producer.sendBatch([record], options),
  (options) => producer.send({ ...record, ...options }),
  (options) => producer.sendBatch([{ ...record, ...options }]),
];
const transactional = client.transactionalProducer({ transactionalId: 'x' });
const changes = [
  ...sends,
  (options) => client.append('t', 0, [record], { expectedOffset: 0, ...options }),
  (options) => client.append('t', 0, [{ ...record, ...options }], { expectedOffset: 0 }),
  (options) => client.load('t', '{}', { format: 'ndjson', ...options }),
  (options) => client.producer(options),
  (options) => client.table('t', options),
  (options) => transactional.transaction(assert.fail, options),
  (options) => client.consumer({ topic: 't', group: 'g' }).commit([], options),
  (options) => client.admin.createTopic('n', options),
  (options) => client.admin.groups.reset('g', 'earliest', options),
];
const assertRefused = (call, options) =>
  assert.rejects(async () => call(options), new RegExp(`does not accept "${Object.keys(options)[0]}`), String(call));

test('a transaction that a call would ignore is refused, also after a key that only gets a warning', async () => {
  for (const call of changes)
    for (const key of ['transaction', 'tx']) await assertRefused(call, { [key]: transaction });
  assert.deepEqual([producer.buffered.records, cluster.seen.length], [0, 0]);
  for (const call of sends) {
    await call({ txn: true, own: 1 });
    await assert.rejects(async () => call({ pxat: 5, own: 1, txn: transaction }), /does not accept "txn"/);
  }
  await assertRefused((options) => client.queue('q').schedule('s', { everyMs: 100 }, 'v', options), { ttl: 5 });
});

test("values that ask for nothing, and an application's own data, get no warning", async () => {
  warnings.length = 0;
  const harmless = [
    { delay: 0, ttl: -1, nx: false, transaction: undefined, previousSeq: null, startAfter: '', expect: {} },
    { transaction: { id: 7 }, tx: '0xab', condition: 'used', db: { query() {} }, expires: 'never', overwrite: true },
    { requestId: 'r', revision: 3, deadline: new Date(), _ttl: 5, dryRun: true },
  ];
  for (const call of sends) for (const options of harmless) await call(options);
  await client.admin.describeTopic('t', { transaction, ttl: 5 });
  const flight = { delay: 12, expiresAt: new Date(), origin: 'OSL' };
  await client.producer(flight).send({ ...flight, ...record });
  await producer.send('t', 'v', Object.defineProperty({}, 'ttl', { enumerable: true, get: assert.fail }));
  assert.deepEqual(warnings, []);
});

async function assertWarnsOnce(call, keys) {
  for (const [key, value] of Object.entries(keys)) {
    warnings.length = 0;
    await call({ [key]: value });
    await call({ [key]: value });
    assert.equal(warnings.filter((text) => text.includes(`ignores "${key}`)).length, 1, `${key} in ${call}`);
  }
}

test('a write refuses a demand in its options, and a configuration gets one warning', async () => {
  const demands = {
    db: { executeSql() {} },
    previousSeq: 0,
    NX: true,
    condition: 'XX',
    expect: { lastSequence: 0 },
    overwrite: false,
    MessageDeduplicationId: 'a',
    delay: 5,
    DelaySeconds: 5,
    start_after: '2030-01-01',
    runAt: new Date(),
    opts: { delay: 5 },
    repeat: { every: 5 },
    ttl: '10s',
    expiration: { type: 'EX', value: 5 },
  };
  const writes = [
    ...sends.slice(0, 5),
    (options) => client.append('t', 0, [record], { expectedOffset: 0, ...options }),
    (options) => client.load('t', '{}', { format: 'ndjson', ...options }),
    (options) => client.consumer({ topic: 't', group: 'g' }).commit([], options),
  ];
  for (const call of writes)
    for (const [key, value] of Object.entries(demands)) await assertRefused(call, { [key]: value });
  await assertWarnsOnce((options) => client.producer(options), demands);
  await assertWarnsOnce((options) => client.query({ topic: 't', ...options }), { timeoutMs: 5 });
  await assertWarnsOnce((options) => client.consumer({ topic: 't', ...options }), { partitions: [0] });
});

test('a time limit, or a field of the row that is written, never stops a write', async () => {
  for (const call of sends) await call({ deadline: 5, timeLimit: 5, idempotencyKey: 'a', sendAt: new Date() });
  const row = (fields) => producer.send('t', 'v', { key: 'page-1', ...fields });
  await assertWarnsOnce(row, { revision: 3, expiresAt: new Date() });
  await assertRefused(row, { ifNotExists: true });
  await assertRefused(sends[0], { revision: 3 });
});

test("an application's own key may have the name of a newer option, or resemble it", async () => {
  const work = (options) => client.queue('q').work(assert.fail, { ...options, signal: AbortSignal.abort() }).done;
  await assertWarnsOnce(work, { timeoutMs: 'long', timeout: 5, jitter: 'full', Jitter: 1, rateLimit: 10 });
  await assertWarnsOnce((options) => client.queue('q', options), { result: 'ok', Result: 1, rateLimit: 10 });
  await assertWarnsOnce((options) => client.events({ topic: 't', ...options }), { partitions: 6 });
  // The fake cluster lacks these methods, so its refusal shows that the request was sent.
  const sent = (call) => (options) => assert.rejects(call(options), { code: 'UNIMPLEMENTED' });
  const acl = { principal: 'User:a', operation: 'READ', resourceType: 'topic', resourceName: 't' };
  const { acls, groups, queues } = client.admin;
  await assertWarnsOnce(
    sent((options) => acls.create({ ...acl, ...options })),
    { partitions: null, partition: 'eu' },
  );
  await assertWarnsOnce(
    sent((options) => acls.check({ ...acl, ...options })),
    { partitions: 6 },
  );
  await assertWarnsOnce(
    sent((options) => groups.delete('g', options)),
    { timeout: 5000, timeoutMs: '5000' },
  );
  await assertWarnsOnce(
    sent((options) => client.load('t', ['1'], { format: 'ndjson', ...options })),
    { partition: 'eu' },
  );
  let count = 0;
  await assertWarnsOnce(
    sent((options) => queues.create(`q${count++}`, options)),
    {
      rateLimit: 10,
      jitter: true,
      limiter: {},
    },
  );
});

test('a warning does not hide a later refusal', async () => {
  await assertWarnsOnce((options) => sends[0]({ ...options, own: 1 }), { ifMatch: 'a', delayMs: 5 });
  await assertWarnsOnce(sends[5], { ttlMs: 5 });
  for (const call of sends) {
    await call({ ifMatch: 'a', delayMs: 5, ttlMs: 5, own: 1 });
    await assertRefused(call, { ifMatch: 'a' });
    await assertRefused(call, { ifMatch: 'a', ttlMs: 5 });
  }
  for (const key of ['delayMs', 'ttlMs']) await assertRefused(sends[0], { [key]: 5 });
});

test('a key with a warning needs the full check only once', () => {
  for (const fields of [{ runAfter: 5 }, { trx: true }, { xx: true, own: 1 }]) {
    const keys = new KeyCheck('record', []);
    // Only the full check reads the fields.
    const get = mock.fn();
    keys.check(Object.defineProperty(fields, 'value', { get }));
    keys.check(fields);
    assert.equal(get.mock.callCount(), 1);
  }
});

test('send honors timeoutMs and signal', async () => {
  const slow = client.producer({ lingerMs: 60_000 });
  const signal = AbortSignal.abort();
  await assert.rejects(slow.send('t', 'v', { signal }), { code: 'CANCELLED', outcomeUnknown: false });
  assert.equal(slow.buffered.records, 0);
  for (const given of [['t', 'v'], [record], [[record]]]) {
    await assert.rejects(slow.send(...given, { timeoutMs: 1 }), { code: 'TIMEOUT', outcomeUnknown: true });
  }
  await assert.rejects(producer.send('absent', 'v', { timeoutMs: Infinity }), { outcomeUnknown: false });
  await assertWarnsOnce(sends[0], { timeoutMs: true, signal: 'SIGTERM' });
});
