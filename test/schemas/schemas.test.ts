/** Schemas as an application uses them: versions, enforcement on every path, queries and backups. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { valueCodecOf } from '@fleetmq/client/formats';
import { codec, connect } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { Produce } from '@fleetmq/kafka/messages';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { buildOrder } from '@fleetmq/schema/testing';
import { restore, startBackedUp, storeDirectory } from '../backup/cluster.ts';
import { connectWire, errorOf } from '../kafka/testing/wire-client.ts';

const store = storeDirectory();
const fleet = await startBackedUp(store.path);
after(async () => {
  await fleet[Symbol.asyncDispose]();
  store.remove();
});
const { client } = fleet;
const { admin } = client;
const { schemas } = admin;

const fields = 'uint64 id = 1; int32 quantity = 2 [(buf.validate.field).int32.gt = 0];';
const v1 = buildOrder(fields);
const v2 = buildOrder(`${fields} string note = 3;`);
const order = valueCodecOf({ format: 'protobuf', content: v2.protobuf, message: v2.message });
const encode = (value) => order.encode(JSON.stringify(value));

async function create(topic, schema, config = { 'schema.enforce': 'true' }) {
  await admin.topics.create(topic, { partitions: 1, config });
  if (schema !== undefined) await schemas.set(topic, schema);
}

function storedIds(topic) {
  const records = client.consumer({ topic, from: 'earliest', until: 'end' });
  return Array.fromAsync(
    records,
    ({ valueBytes }) => valueBytes && Number(JSON.parse(order.decode(valueBytes).json).id),
  );
}

test('versions are added, compared with all earlier ones, forced and deleted', async () => {
  await create('versions', v1, {});
  const numbers = async () => (await schemas.versions('versions')).map(({ version }) => version);
  assert.equal((await schemas.set('versions', buildOrder(`// a comment\n${fields}`))).unchanged, true);
  assert.equal((await schemas.set('versions', v2)).version, 2);

  const withoutNote = buildOrder(`${fields} bool paid = 4;`);
  const { compatible, findings, newestVersion } = await schemas.check('versions', withoutNote);
  assert.deepEqual(
    [compatible, newestVersion, findings[0].version, findings[0].field],
    [false, 2, 2, 'shop.Order.note'],
  );
  await assert.rejects(schemas.set('versions', withoutNote), { code: 'SCHEMA_INCOMPATIBLE', message: /note/ });
  await assert.rejects(schemas.set('versions', { jsonSchema: {} }), { message: /format changed/ });
  assert.deepEqual(await numbers(), [1, 2]);

  assert.equal((await schemas.set('versions', v1, { force: true })).forced, true);
  assert.equal((await schemas.set('versions', buildOrder(`${fields} bool gift = 3;`))).version, 4);
  await schemas.delete('versions', { version: 4 });
  assert.equal((await schemas.get('versions')).version, 3);
  await assert.rejects(schemas.get('versions', { version: 4 }), {
    code: 'SCHEMA_NOT_FOUND',
    message: /it has 1, 2, 3/,
  });
  assert.deepEqual(
    (await schemas.list()).map(({ topic, message }) => [topic, message]),
    [['versions', 'shop.Order']],
  );

  await schemas.delete('versions');
  assert.equal((await admin.topics.describe('versions')).topic.schema, undefined);
  assert.equal((await schemas.set('versions', v1)).version, 5);
});

for (const [format, first, second] of [
  ['protobuf', v1, v2],
  ['json', { jsonSchema: {} }, { jsonSchema: { properties: { note: { type: 'string' } } } }],
]) {
  test(`setting a superseded version changes nothing, unless it is forced (${format})`, async () => {
    const topic = `rollback-${format}`;
    await create(topic, first, { 'schema.compatibility': 'backward' });
    await schemas.set(topic, second);
    const ignored = { unchanged: true, earlierVersion: 1, findings: [], warnings: [] };
    assert.deepEqual(await schemas.check(topic, first), { ...ignored, compatible: true, newestVersion: 2 });
    const strictly = (source) => schemas.check(topic, source, { rejectSuperseded: true });
    const findings = [{ rule: 'SUPERSEDED', version: 2 }];
    assert.partialDeepStrictEqual(await strictly(first), { compatible: false, unchanged: false, findings });
    assert.partialDeepStrictEqual(await strictly(second), { compatible: true, unchanged: true });
    assert.partialDeepStrictEqual(await schemas.set(topic, first), { ...ignored, version: 2 });
    assert.partialDeepStrictEqual(await schemas.set(topic, first, { force: true }), { version: 3, earlierVersion: 0 });

    await schemas.set(topic, { jsonSchema: { type: 'string' } }, { force: true });
    const { version, warnings } = await schemas.set(topic, second);
    assert.deepEqual(
      [version, warnings],
      [4, ['version 4 was forced, so records of version 2 may be refused or misread']],
    );
  });
}

test('a superseded version that breaks nothing takes effect again', async () => {
  await create('rules', v1);
  await schemas.set('rules', buildOrder(fields.replace('gt = 0', 'gt = 5')));
  assert.partialDeepStrictEqual(await schemas.set('rules', v1), { version: 3, unchanged: false });
});

test('backward mode allows a new enum value, and a refusal suggests it only where it helps', async () => {
  const of = (...values) => ({ jsonSchema: { $schema: 'http://json-schema.org/draft-04/schema#', enum: values } });
  await create('widened', of(1));
  await assert.rejects(schemas.set('widened', of(1, 2)), /set schema.compatibility=backward/);
  await assert.rejects(schemas.set('widened', of(2)), { message: /^(?!.*backward).*no longer allows/ });
  await admin.topics.configure('widened', { config: { 'schema.compatibility': 'backward' } });
  assert.partialDeepStrictEqual(await schemas.set('widened', of(1, 2)), { version: 2, forced: false });
  await assert.rejects(schemas.set('widened', of(2)), { code: 'SCHEMA_INCOMPATIBLE' });
  await schemas.set('widened', of(1), { force: true });
  assert.equal((await schemas.set('widened', of(1, 2))).version, 4);
  await using producer = client.producer();
  await producer.send({ topic: 'widened', value: '2' });
  await assert.rejects(producer.send({ topic: 'widened', value: '3' }), { code: 'SCHEMA_VIOLATION' });
});

test('the messages that an Any may hold are compared too', async () => {
  const envelope = (login) => buildOrder('google.protobuf.Any payload = 1;', login);
  await create('envelopes', envelope('message Login { string user = 1; }'), {});
  await schemas.set('envelopes', envelope(''));
  await assert.rejects(schemas.set('envelopes', envelope('message Login { int64 user = 1; }')), /shop.Login.user/);
});

test('of two racing versions that conflict with each other, one is refused', async () => {
  await create('race', v1, {});
  const results = await Promise.allSettled(
    [v2, buildOrder(`${fields} bool gift = 3;`)].map((each) => schemas.set('race', each)),
  );
  assert.deepEqual(results.map(({ value, reason }) => value?.version ?? reason.code).sort(), [
    2,
    'SCHEMA_INCOMPATIBLE',
  ]);
});

test('a schema that cannot be stored is refused with the cause', async () => {
  await create('refusals');
  const refuses = (jsonSchema, code, message) =>
    assert.rejects(schemas.set('refusals', { jsonSchema }), { code, message });
  await refuses('{', 'INVALID_REQUEST', /not JSON/);
  await refuses({ description: 'x'.repeat(300_000) }, 'LIMIT_EXCEEDED', /the limit is 262144/);
  await assert.rejects(schemas.set('missing', v1), { code: 'TOPIC_NOT_FOUND' });
  await assert.rejects(schemas.set('refusals', { protobuf: 'text' }), { code: 'INVALID_REQUEST' });
  await assert.rejects(admin.clusterConfig.alter({ config: { 'schema.enforce': 'true' } }), { code: 'INVALID_CONFIG' });

  await using producer = client.producer();
  await assert.rejects(producer.send({ topic: 'refusals', value: 'x' }), {
    code: 'SCHEMA_NOT_FOUND',
    message: /but no schema/,
  });
  for (const letter of 'abcd') await schemas.set('refusals', { jsonSchema: { description: letter.repeat(250_000) } });
  await refuses({ description: 'e'.repeat(250_000) }, 'LIMIT_EXCEEDED', /delete old versions/);
  await assert.rejects(schemas.delete('refusals'), { message: /schema.enforce=false first/ });
});

for (const [path, compression] of [
  ['gateway', 'none'],
  ['direct', 'none'],
  ['direct', 'zstd'],
]) {
  test(`only the invalid records of a producer fail (${path}, ${compression})`, async () => {
    const topic = `enforced-${path}-${compression}`;
    await create(topic, v1);
    await using own = await connect(path === 'gateway' ? { url: fleet.url } : { brokers: fleet.brokers });
    await using producer = own.producer({ compression });
    const ids = Array.from({ length: 3_000 }, (_, id) => id);
    const isBad = (id) => id % 700 === 3;
    const sends = ids.map((id) => producer.send({ topic, value: encode({ id, quantity: isBad(id) ? 0 : 1 }) }));
    const failures = (await Promise.allSettled(sends)).flatMap(({ reason }, id) => (reason ? [[id, reason.code]] : []));
    assert.deepEqual(
      failures,
      ids.filter(isBad).map((id) => [id, 'SCHEMA_VIOLATION']),
    );
    await assert.rejects(
      sends[3],
      /the record does not match version 1 of the schema of .*: field quantity breaks the rule int32.gt/,
    );
    assert.deepEqual(
      await storedIds(topic),
      ids.filter((id) => !isBad(id)),
    );
  });
}

test('a new version and the setting are in effect when their calls return, and tombstones always pass', async () => {
  await create('timing', v1);
  await using producer = client.producer();
  const send = (value) => producer.send({ topic: 'timing', key: 'k', value });
  await assert.rejects(send(encode({ id: 1, quantity: 1, note: 'n' })), /field number 3/);
  await schemas.set('timing', v2);
  await send(encode({ id: 2, quantity: 1, note: 'n' }));
  await send(null);
  await admin.topics.configure('timing', { config: { 'schema.enforce': 'false' } });
  await send(encode({ id: 3 }));
  assert.deepEqual(await storedIds('timing'), [2, undefined, 3]);
});

test('a Kafka producer learns which records of its batch are at fault', async () => {
  await create('kafka', v1);
  const wire = await connectWire(fleet.url);
  const records = [1, 0, 1, 0].map((quantity, id) => ({ value: encode({ id, quantity }) }));
  const topicData = [{ name: 'kafka', partitionData: [{ index: 0, records: kafkaBatch(records) }] }];
  const [result] = (await wire.call(Produce, { acks: -1, timeoutMs: 20_000, topicData }, 11)).responses[0]
    .partitionResponses;
  assert.equal(errorOf(result), 'INVALID_RECORD');
  assert.match(result.errorMessage, /^record 1 of the batch .* field quantity/);
  assert.deepEqual(
    result.recordErrors.map(({ batchIndex }) => batchIndex),
    [1, 3],
  );
  assert.equal(await wire.produce('kafka', [records[0], records[2]]), 0);
  wire.socket.destroy();
});

test('a retry of a stored batch gets its first result, although the schema now refuses it', async () => {
  await create('retry', undefined, {});
  const wire = await connectWire(fleet.url);
  const write = () =>
    wire.produce('retry', [{ value: encode({ quantity: 1, note: 'n' }) }], {
      producerId: 77n,
      producerEpoch: 0,
      baseSequence: 0,
    });
  assert.equal(await write(), 0);
  await admin.topics.configure('retry', { config: { 'schema.enforce': 'true' } });
  assert.equal(await write(), 0);
  await schemas.set('retry', v1);
  assert.equal(await write(), 0);
  wire.socket.destroy();
});

test('only the invalid writes of a table fail', async () => {
  await create('table', { jsonSchema: { minimum: 0 } }, { 'schema.enforce': 'true', 'cleanup.policy': 'compact' });
  await using table = await client.table('table', { value: codec.json() });
  const add = (change) => table.update('stock', (count = 0) => count + change);
  const results = await Promise.allSettled([add(2), add(-3), add(-1), table.set('a', -1), table.set('b', 1)]);
  assert.deepEqual(
    results.map(({ value, reason }) => reason?.code ?? value),
    [2, 'SCHEMA_VIOLATION', 1, 'SCHEMA_VIOLATION', undefined],
  );
  assert.deepEqual(Object.fromEntries(table), { stock: 1, b: 1 });
});

test('a JSON Schema is enforced', async () => {
  const jsonSchema = { properties: { items: { items: { properties: { price: { minimum: 0 } } } } } };
  await create('json', { jsonSchema });
  await using producer = client.producer();
  await producer.send({ topic: 'json', value: '{"items": [{"price": 1}]}' });
  await assert.rejects(
    producer.send({ topic: 'json', value: '{"items": [{}, {"price": -1}]}' }),
    /field items\[1\].price /,
  );
  await assert.rejects(producer.send({ topic: 'json', value: 'text' }), /is not JSON/);
});

test('a rule that never ends refuses its record, while other topics keep working', async () => {
  const expression = 'this.n.all(a, this.n.all(b, this.n.all(c, this.n.all(d, a + b + c + d >= 0))))';
  await create(
    'slow',
    buildOrder(
      `repeated int32 n = 1; option (buf.validate.message).cel = { id: "slow", expression: "${expression}" };`,
    ),
  );
  await create('plain', undefined, {});
  const slow = valueCodecOf(await schemas.get('slow'));
  await using producer = client.producer({ value: codec.bytes });
  let isRefused = false;
  const refusal = assert
    .rejects(producer.send({ topic: 'slow', value: slow.encode(`{"n": [${Array(2_000).fill(1)}]}`) }), {
      code: 'SCHEMA_VIOLATION',
      message: /took more than 5000 ms/,
    })
    .then(() => (isRefused = true));
  for (let i = 0; i < 5; i++) await producer.send({ topic: 'plain', value: new Uint8Array(1) });
  assert.equal(isRefused, false);
  await refusal;
  await producer.send({ topic: 'slow', value: slow.encode('{"n": [1]}') });
});

test('a query decodes by the schema, counts what does not decode, and refuses a misspelled field', async () => {
  await create('queried', v1, {});
  await using producer = client.producer();
  const values = [
    encode({ id: '9007199254740993', quantity: 2 }),
    'not protobuf',
    encode({ id: '9007199254740992', quantity: 3 }),
    null,
  ];
  await producer.send(values.map((value) => ({ topic: 'queried', key: 'k', value })));
  const query = client.query({
    topic: 'queried',
    where: 'value != null && value.id > 9007199254740992',
    select: ['value.id as id'],
  });
  assert.deepEqual(await Array.fromAsync(query, ({ values }) => values.id), [9007199254740993n]);
  assert.equal(query.progress.failedRecords, 1);
  assert.match(query.progress.firstFailure, /^offset 1 of queried-0: /);
  await assert.rejects(
    Array.fromAsync(client.query({ topic: 'queried', where: 'value.quantiy > 0' })),
    /did you mean quantity/,
  );
});

test('a restored topic has its versions and enforces them', async () => {
  await create('saved', v1);
  await schemas.set('saved', v2);
  await admin.backup.sync();
  await restore(client, { topic: 'saved', as: 'restored' });
  const withoutTopic = async (topic) => (await schemas.versions(topic)).map(({ topic: _, ...version }) => version);
  assert.deepEqual(await withoutTopic('restored'), await withoutTopic('saved'));
  await using producer = client.producer();
  await assert.rejects(producer.send({ topic: 'restored', value: encode({}) }), { code: 'SCHEMA_VIOLATION' });
});

test('a restored topic does not reuse the numbers of deleted versions', async () => {
  for (const [topic, deleted] of Object.entries({ latest: { version: 2 }, all: {} })) {
    await create(`without-${topic}`, v1, {});
    await schemas.set(`without-${topic}`, v2);
    await schemas.delete(`without-${topic}`, deleted);
    await admin.backup.sync();
    await restore(client, { topic: `without-${topic}`, as: `restored-${topic}` });
    await schemas.set(`restored-${topic}`, v2);
    assert.equal((await schemas.versions(`restored-${topic}`)).at(-1).version, 3);
  }
});

test('a request that is too large is refused as not retriable, over either transport', async () => {
  await create('oversized');
  await using web = await connectWeb({ url: fleet.url });
  for (const each of [client, web]) {
    const setting = each.admin.schemas.set('oversized', { jsonSchema: { description: 'x'.repeat(5e6) } });
    await assert.rejects(setting, { code: 'REQUEST_TOO_LARGE', retriable: false });
  }
});
