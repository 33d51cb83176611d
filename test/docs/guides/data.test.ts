/** Follows the guides to loading, querying and schemas. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { buildOrder } from '../../../packages/schema/src/testing/build.ts';
import { Guide, needsBash } from '../testing/guide.ts';
import { readPage, root } from '../testing/markdown.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const { admin } = client;
const producer = client.producer({ value: codec.json() });
const send = (topic, values) => producer.send(values.map((value) => ({ topic, value })));
const read = (topic) =>
  client.consumer({ topic, from: 'earliest', until: 'end', key: codec.string, value: codec.json() });
const needsDuckDb = { skip: spawnSync('duckdb', ['--version']).status !== 0 && 'DuckDB is not installed' };

/** Each page starts without topics, and with these files. */
async function open(page, files) {
  for (const { name } of await admin.topics.list()) await admin.topics.delete(name);
  const guide = new Guide(page, { env: { FLEETMQ_URL: fleet.url } });
  for (const [name, content] of Object.entries(files)) writeFileSync(join(guide.directory, name), content);
  return guide;
}

test('loading', needsBash, async () => {
  await using guide = await open('docs/using/loading.md', {
    'bank.csv': '2026-03-01;Kiosk;1.250,50\n2026-03-02;Bakery;3,20\n',
    'orders.ndjson.gz': gzipSync('{"customer":"ann"}\n{"customer":"bob"}\n'),
  });
  const valuesOf = (topic) => Array.fromAsync(read(topic), ({ value }) => value);
  const load = guide.take('flights.csv');
  assert.match(await guide.run(load), /SFO/);
  await guide.run(load.split('\n')[2]);
  assert.deepEqual(await valuesOf('flights'), [
    { origin: 'SFO', delay: 95 },
    { origin: 'JFK', delay: 10 },
  ]);
  await guide.sh('bank.csv');
  assert.deepEqual((await valuesOf('payments'))[1], { date: '2026-03-02', payee: 'Bakery', amount: 3.2 });
  await guide.sh('--key');
  assert.deepEqual((await Array.fromAsync(read('orders'), ({ key }) => key)).sort(), ['ann', 'bob']);
  guide.end();
});

test('querying', needsBash, async (t) => {
  await using guide = await open('docs/using/querying.md', { 'airports.csv': 'iata,city\nSFO,San Francisco\n' });
  for (const topic of ['logs', 'flights', 'orders']) await admin.topics.create(topic, { partitions: 1 });
  const timeouts = Array.from({ length: 60 }, (_, index) => ({ level: 'error', message: `timeout ${index}` }));
  await send('logs', [...timeouts, { level: 'info', message: 'started' }]);
  await producer.send('flights', { origin: 'SFO', delay: 5 }, { key: 'old', timestamp: Date.now() - 7_200_000 });
  await producer.send('flights', { origin: 'SFO', delay: 105 }, { key: 'UA1' });
  const order = { topic: 'orders', value: { country: 'DE', total: 21 }, timestamp: Date.now() };
  await producer.send([order, order]);

  const commands = guide.start(guide.take('fleetmq query'));
  await commands.prints(/DE\D+2\D+42/);
  assert.match(commands.stdout, /^PARTITION.*\n.*timeout 59.*\n(.*timeout.*\n){49}key,delay\r?\nUA1,105\r?\n/);

  const pages = [];
  await guide.js('page.more()', { client, codec, show: (records) => pages.push(records.map(({ offset }) => offset)) });
  assert.deepEqual([pages[0].length, pages.flat()], [50, [...timeouts.keys()].reverse()]);

  let rows = [];
  const following = guide.js('query.tables()', { render: (table) => (rows = table) });
  await waitFor('the history', () => rows[0]?.values.revenue === 42);
  await producer.send(order);
  await waitFor('the new order', () => rows[0].values.revenue === 63);
  await guide.value('query').close();
  await following;

  // Only a failure leaves this loop, so the last callback throws.
  const appended = [];
  const feed = guide.js('client.events', {
    reloadTopics: () => send('logs', ['new']),
    append: (text) => appended.push(text) && admin.topics.create('extra'),
    update: (kind, detail) => assert.ok(kind !== 'topic_created', JSON.stringify(detail)),
  });
  await assert.rejects(feed, /extra/);
  assert.deepEqual(appended, ['"new"']);

  const pipeline = guide.take('duckdb');
  await t.test('DuckDB joins a topic with a file', needsDuckDb, async () => {
    assert.match(await guide.run(pipeline), /San Francisco\W+2\W+100\.0/);
  });
  guide.end();
});

test('schemas', needsBash, async () => {
  const fields = 'int64 id = 1; int32 quantity = 2;';
  const proto = `syntax = "proto3"; package shop; message Order { ${fields} }`;
  await using guide = await open('docs/using/schemas.md', { 'shop.proto': proto });
  symlinkSync(join(root, 'node_modules/.bin/buf'), join(guide.bin, 'buf'));
  const output = await guide.sh('buf build');
  assert.equal(output.match(/"id": ?"9007199254740993", ?"quantity": ?2/g)?.length, 2, output);

  const [, firstProgram] = /```ts\n(.*?)```/s.exec(readPage('docs/using/schemas.md'));
  await guide.runJs(firstProgram.replace('http://127.0.0.1:7600', fleet.url));
  await producer.send('readings', { celsius: 21 });
  await assert.rejects(producer.send('readings', { celsius: 'warm' }), { code: 'SCHEMA_VIOLATION' });

  // The commands that the text gives for a new version. The third version adds a rule.
  const withItems = (rule) =>
    buildOrder(`${fields} repeated Item items = 3;`, `message Item { int32 quantity = 1 ${rule}; }`);
  writeFileSync(join(guide.directory, 'shop.binpb'), withItems('').protobuf);
  await guide.run('fleetmq schema check orders shop.binpb && fleetmq schema set orders shop.binpb');
  await admin.schemas.set('orders', withItems('[(buf.validate.field).int32.gt = 0]'));

  // A wider type needs backward mode.
  const wider = {
    jsonSchema: { type: 'object', properties: { celsius: { type: ['number', 'null'] } }, required: ['celsius'] },
  };
  await assert.rejects(admin.schemas.set('readings', wider), { code: 'SCHEMA_INCOMPATIBLE' });
  await guide.sh('schema.compatibility=backward');
  await admin.schemas.set('readings', wider);

  await guide.sh('schema.enforce=true');
  const refusal = guide.take('does not match').trim();
  const invalid = guide.run(`echo '{"items": [{"quantity": 1}, {}]}' | fleetmq produce orders`);
  await assert.rejects(invalid, ({ message }) => message.includes(refusal) || assert.fail(message));
  guide.end();
});
