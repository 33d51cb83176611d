import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { buildOrder } from '@fleetmq/schema/testing';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { run } from '../program.ts';
import { commandsFor, testTerminal } from '../testing/terminal.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
const directory = mkdtempSync(join(tmpdir(), 'fleetmq-schema-'));
after(async () => {
  await fleet[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});
const { execute, succeed } = commandsFor(fleet.url);
const { admin } = fleet.client;
const everything = ['--from', 'earliest', '--until', 'end'];

const fields = 'uint64 id = 1; string zip = 2; int32 quantity = 3 [(buf.validate.field).int32.gt = 0]; bool paid = 4;';
const v1 = buildOrder(fields);
const v2 = buildOrder(`${fields} repeated string tags = 5;`);
const order = (id, zip = '', quantity = 1, paid = false) => JSON.stringify({ id: `${id}`, zip, quantity, paid });
const lines = (...texts) => texts.map((text) => `${text}\n`).join('');
const valuesOf = (topic, ...options) => succeed(['consume', topic, ...everything, ...options]);
const bytesOf = async (topic) =>
  (await fleet.client.query({ topic }).toArray()).map(
    ({ valueBytes }) => valueBytes && Buffer.from(valueBytes).toString('hex'),
  );

async function create(topic, schema, config = {}, partitions = 1) {
  await admin.topics.create(topic, { partitions, config });
  if (schema !== undefined) await admin.schemas.set(topic, schema);
}

async function fails(args, stdin, code, pattern) {
  const outcome = await execute(args, stdin);
  assert.match(outcome.err, pattern);
  assert.equal(outcome.code, code);
  return outcome;
}

test('versions are set, checked, shown, listed and deleted', async () => {
  await create('versions');
  const set = ['schema', 'set', 'versions', '-'];
  await fails(set, v1.protobuf, 2, /it has shop\.Order\n.*--message/);
  assert.match(await succeed([...set, '-m', 'shop.Order'], gzipSync(v1.protobuf)), /^version 1 .*: added/);
  assert.match(await succeed(set, zstdCompressSync(v1.protobuf)), /^version 1 .*: unchanged/);
  assert.match(await succeed(['schema', 'check', 'versions', '-'], v2.protobuf), /compatible with version 1/);
  assert.equal(JSON.parse(await succeed([...set, '-o', 'json'], v2.protobuf)).version, 2);
  for (const command of ['set', 'check']) {
    assert.match(
      await succeed(['schema', command, 'versions', '-'], v1.protobuf),
      /earlier version 1, and version 2 stays/,
    );
  }
  const superseded = await fails(
    ['schema', 'check', 'versions', '-', '--reject-superseded'],
    v1.protobuf,
    1,
    /INCOMPATIBLE/,
  );
  assert.match(superseded.out, /superseded version 1/);

  const broken = buildOrder('string id = 1; string zip = 2; int32 quantity = 3; bool paid = 4;').protobuf;
  const { out } = await fails(['schema', 'check', 'versions', '-'], broken, 1, /SCHEMA_INCOMPATIBLE/);
  for (const field of ['id', 'tags']) assert.match(out, new RegExp(`breaking .*\\b${field}\\b`));
  await fails(set, broken, 1, /add --force/);
  assert.match(await succeed([...set, '--force'], broken), /^version 3 .*\n--force overrode/);

  assert.match(await succeed(['schema', 'get', 'versions', '--version', '2']), /5 {2}tags +repeated string/);
  const file = join(directory, 'stored.binpb');
  await succeed(['schema', 'get', 'versions', '--out', file]);
  assert.deepEqual(new Uint8Array(readFileSync(file)), new Uint8Array((await admin.schemas.get('versions')).content));
  assert.match(await succeed(['schema', 'check', 'versions', file]), /the same as version 3/);
  assert.match(await succeed(['schema', 'list']), /versions +3 +protobuf +shop\.Order .* yes/);
  assert.match(
    await succeed(['topic', 'describe', 'versions']),
    /schema protobuf shop\.Order, version 3, not enforced/,
  );

  await fails(['schema', 'delete', 'versions'], '', 2, /--yes/);
  await succeed(['schema', 'delete', 'versions', '--version', '3', '--yes']);
  assert.match(await succeed(['schema', 'delete', 'versions', '--dry-run']), /would delete versions 1, 2 /);
  await succeed(['schema', 'delete', 'versions', '--yes']);
  await fails(['schema', 'list', 'versions'], '', 1, /SCHEMA_NOT_FOUND/);
});

test('check, set and get warn of a keyword that enforcement may misjudge', async () => {
  await create('dynamic');
  for (const [command, ...file] of [['check', '-'], ['set', '-'], ['get']]) {
    const { code, err } = await execute(['schema', command, 'dynamic', ...file], '{"items": {"$dynamicRef": "#"}}');
    assert.equal(code, 0);
    assert.match(err, /^warning: \$dynamicRef at "#\/items"/);
  }
});

test('a JSON Schema is read as editors save it, and other files are refused by name', async () => {
  await create('json');
  const text = '{\n\t"type": "object",\n\t"title": "Größe"\n}\n';
  const set = ['schema', 'set', 'json', '-'];
  await succeed(set, Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`, 'utf16le'));
  for (const same of [`\n${text}`, `\ufeff${text}`]) assert.match(await succeed(set, same), /unchanged/);
  assert.match(await succeed(['schema', 'get', 'json']), /\n {2}"title": "Größe"\n/);
  for (const [content, pattern] of [
    ['// Orders\nsyntax = "proto3";\nmessage A {}', /\.proto source.*\n.*buf build/],
    ['{"file":[{"name":"a.proto"}]}', /Buf image in JSON/],
    ['{"type":"record","name":"A","fields":[]}', /Avro/],
    ['{"type":"object",}', /not valid JSON/],
    [Buffer.from(text, 'latin1'), /--encoding latin1/],
    [v1.protobuf.subarray(0, 500), /neither an intact binary/],
    ['', /empty/],
  ]) {
    await fails(set, content, 2, pattern);
  }
});

test('produce encodes JSON, and consume and query decode it or count what they cannot', async () => {
  await create('typed', v1);
  const big = order('18446744073709551615', 'a\u009bb');
  await succeed(['produce', 'typed'], lines(big.replace(/"(\d+)"/, '$1'), '{}'));
  await fails(['produce', 'typed'], lines(order(2), '{"quantity":"many"}'), 2, /line 2: .*quantity.*\n.*--skip 1/);
  await succeed(['produce', 'typed', '--no-schema'], 'plain text');
  await succeed(['produce', 'typed', '--ndjson'], '{"value":{"base64":"CAMYAUgB"}}\n{"value":null}');

  const { out, err } = await execute(['consume', 'typed', ...everything, '-q']);
  assert.equal(out, lines(big.replace('\u009b', '\\u009b'), order(0, '', 0), order(2), 'plain text', order(3), ''));
  assert.match(err, /^showing bytes for 1 record .* offset 3 of typed-0: .+\nthe JSON of 1 record leaves out fields/);
  for (const flag of ['--raw', '--no-schema'])
    assert.ok((await valuesOf('typed', flag)).includes('\n\n\x08\x02\x18\x01\n'));

  const csv = await execute(['query', 'typed', '-o', 'csv']);
  assert.ok(csv.out.includes(`"${order(2).replaceAll('"', '""')}"`));
  assert.match(csv.err, /showing bytes for 1 record/);
  assert.ok((await succeed(['query', 'typed'])).includes(order(2)));
  const { results } = JSON.parse(await succeed(['query', 'typed', '-o', 'json']));
  assert.deepEqual([results[2].value, results[2].decoded], ['\x08\x02\x18\x01', JSON.parse(order(2))]);
});

test('an export loads back byte for byte, unless its decoded JSON was edited', async () => {
  const exported = await valuesOf('typed', '-o', 'ndjson');
  const reordered = exported.replace(/"id":"2",("zip":"",)/, '$1"id":"2",');
  assert.notEqual(reordered, exported);
  await Promise.all([create('copy', v2), create('plain'), create('edited', v1)]);
  await succeed(['produce', 'copy', '--ndjson'], reordered);
  await succeed(['load', 'plain', '-'], await succeed(['query', 'typed', '-o', 'json']));
  for (const topic of ['copy', 'plain']) assert.deepEqual(await bytesOf(topic), await bytesOf('typed'));

  const edited = exported.replace('"quantity":1', '"quantity":5');
  await fails(['load', 'edited', '-'], edited, 2, /line 1: "decoded" does not match/);
  await fails(['produce', 'edited', '--ndjson'], edited, 2, /line 1: "decoded" does not match/);
  const { decoded, ...record } = JSON.parse(edited.split('\n')[0]);
  await succeed(['produce', 'edited', '--ndjson'], JSON.stringify({ ...record, value: decoded }));
  assert.equal(JSON.parse(await valuesOf('edited')).quantity, 5);
});

test('a running consume picks up a newer version', async () => {
  await create('evolving', v1);
  await succeed(['produce', 'evolving'], order(1));
  const terminal = testTerminal({ url: fleet.url });
  const exit = run(terminal, ['consume', 'evolving', '--from', 'earliest', '-n', '2']);
  await waitFor('the first record', () => terminal.out() !== '');
  await admin.schemas.set('evolving', v2);
  await succeed(['produce', 'evolving'], '{"tags":["new"]}');
  assert.equal(await exit, 0);
  assert.match(terminal.out(), /"tags":\["new"\]/);
});

test('load types CSV columns by the schema, and computes keys from the JSON', async () => {
  await create('csv', v1);
  const csv = lines('id;zip;quantity;paid', '9007199254740993;1,500;2;TRUE', '2;12345;;', '3;;1;0');
  await succeed(['load', 'csv', '-', '--format', 'csv', '--key', 'value.zip'], csv);
  assert.equal(
    await valuesOf('csv', '-f', '%k %s\\n'),
    lines(`1,500 ${order('9007199254740993', '1,500', 2, true)}`, `12345 ${order(2, '12345', 0)}`, ` ${order(3)}`),
  );
  await fails(['load', 'csv', '-', '--format', 'csv'], lines('id,paid', '4,true', '5,maybe'), 2, /line 3: .*paid/);
});

test('load types CSV columns by a JSON Schema, and leaves out the empty cells that cannot be null', async () => {
  const text = { type: 'string' };
  const properties = {
    zip: { $ref: '#/$defs/text' },
    floor: { anyOf: [text, { type: 'null' }] },
    staff: { type: 'integer' },
    open: { type: 'boolean' },
  };
  await create('shops', { jsonSchema: { properties, $defs: { text } } }, { 'schema.enforce': 'true' });
  await succeed(
    ['load', 'shops', '-', '--format', 'csv'],
    lines('zip,floor,staff,open,other', '80331,2,3,1,4', ',,NA,0,'),
  );
  assert.equal(
    await valuesOf('shops'),
    lines('{"zip":"80331","floor":"2","staff":3,"open":true,"other":4}', '{"floor":null,"open":false,"other":null}'),
  );
});

test('load stops at a row that does not encode or breaks a rule, and resumes exactly', async () => {
  await create('enforced', v1, { 'schema.enforce': 'true' }, 3);
  const rows = Array.from({ length: 5_000 }, (_, id) => order(id));
  const load = ['load', 'enforced', '-', '--id', 'rows', '--key', 'value.id'];
  const misspelled = rows.with(4_500, '{"id":"4500","quantiy":1}');
  await fails(load, lines(...misspelled.with(2_500, order(2_500, '', 0))), 2, /line 2501: .*quantity/);
  assert.equal((await bytesOf('enforced')).length, 2_500);
  await fails(load, lines(...misspelled), 2, /line 4501: .*quantiy/);
  await succeed(load, lines(...rows));
  assert.deepEqual((await valuesOf('enforced')).trimEnd().split('\n').sort(), rows.toSorted());

  await create('enforced-json', { jsonSchema: { required: ['id'] } }, { 'schema.enforce': 'true' });
  await fails(['load', 'enforced-json', '-'], lines('{"id":1}', '', '{}'), 2, /line 3: .*id/);
  await fails(['load', 'enforced', '-'], await valuesOf('typed', '-o', 'ndjson'), 2, /record 2: .*quantity/);
});

async function fill(topic, values) {
  await using producer = fleet.client.producer();
  for (const value of values) await producer.send({ topic, value });
}

test("JSON is read after a schema registry's prefix, and an export keeps the prefix", async () => {
  const prefixed = (text) => Buffer.concat([Buffer.of(0, 0, 0, 1, 200), Buffer.from(text)]);
  await create('prefixed');
  await fill('prefixed', [prefixed('{"n":100}'), prefixed('{\r\n\t"n": 20\n}\n'), '{"n":3}']);
  assert.equal(await valuesOf('prefixed'), lines('{"n":100}', '{"n": 20}', '{"n":3}'));
  const sum = () => succeed(['query', 'prefixed', '--select', 'sum(value.n) as n', '-o', 'ndjson']);
  assert.equal(await sum(), lines('{"n":123}'));
  await admin.schemas.set('prefixed', { jsonSchema: { type: 'object' } });
  assert.equal(await sum(), lines('{"n":123}'));

  await fill('prefixed', [prefixed('['.repeat(50_000) + ']'.repeat(50_000))]);
  await create('prefixed-copy');
  await succeed(['produce', 'prefixed-copy', '--ndjson'], await valuesOf('prefixed', '-o', 'ndjson'));
  assert.deepEqual(await bytesOf('prefixed-copy'), await bytesOf('prefixed'));
});

test("protobuf is read after a schema registry's prefix", async () => {
  await create('indexed', v1);
  await fill('indexed', [Buffer.of(0, 0, 0, 0, 1, 0, 8, 7, 24, 1), Buffer.of(8, 2, 24, 1)]);
  assert.equal(await valuesOf('indexed'), lines(order(7), order(2)));
  assert.equal(await succeed(['query', 'indexed', '--select', 'sum(value.id) as n', '-o', 'ndjson']), lines('{"n":9}'));
});

test("a value with a registry's prefix that does not decode is said to be possibly Avro, with its schema ID", async () => {
  const avro = Buffer.concat([Buffer.of(0, 0, 0, 1, 200), Buffer.from('\x0agreen')]);
  for (const [topic, schema] of [
    ['avro'],
    ['avro-as-protobuf', v1],
    ['avro-as-json', { jsonSchema: { type: 'object' } }],
  ]) {
    await create(topic, schema);
    await fill(topic, [avro]);
    const consumed = await execute(['consume', topic, ...everything]);
    const queried = await execute(['query', topic, '--where', 'value.id == 1']);
    for (const { err } of [consumed, queried]) assert.match(err, /may be Avro, .* schema ID 456/, topic);
  }
});
