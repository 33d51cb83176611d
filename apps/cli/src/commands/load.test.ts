import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { type DevFleet, startDevFleet } from '../testing/dev-fleet.ts';

let fleet: DevFleet;
let topics = 0;

before(async () => {
  fleet = await startDevFleet();
});
after(() => fleet.stop());

async function newTopic() {
  const topic = `topic-${++topics}`;
  await fleet.succeed(['topic', 'create', topic, '--partitions', '1']);
  return {
    topic,
    load(name: string, content, ...flags: string[]) {
      writeFileSync(join(fleet.folder, name), content);
      return fleet.execute(['load', topic, join(fleet.folder, name), ...flags]);
    },
    stored: () => fleet.succeed(['consume', topic, '--from', 'earliest', '--until', 'end']),
  };
}

test('compressed, UTF-16 and JSON files load like clean ones', async () => {
  const files = {
    'a.csv.gz': gzipSync('id,name\n1,Zoë\n'),
    'b.txt': Buffer.from('\ufeffid\tname\r\n1\tZoë\r\n', 'utf16le'),
    'c.json': '[\n  {\n    "id": 1,\n    "name": "Zoë"\n  }\n]\n',
    d: '{"id":1,"name":"Zoë"}',
  };
  const { load, stored } = await newTopic();
  for (const [name, content] of Object.entries(files)) assert.match((await load(name, content)).err, /^1 record to/m);
  assert.equal(await stored(), '{"id":1,"name":"Zoë"}\n'.repeat(4));
});

test('a bad row is reported with its line and the relevant option, and nothing is stored until it is resolved', async () => {
  const { load, stored } = await newTopic();
  const text = 'Shops\n\nid;zip\n1;01234\n2\n';
  const first = await load('shops.csv', text);
  assert.equal(first.code, 2);
  assert.match(first.err, /^0 records to .*\n.*line 5: .*\n.*--skip-footer 1 .*--pad-rows .*nothing was stored/);
  assert.match(
    (await load('shops.csv', text, '--pad-rows')).err,
    /^columns on line 3: id \(number\), zip \(text\); skipped 1 row above it\n2 records to/,
  );
  assert.equal(JSON.parse((await load('shops.csv', text, '--pad-rows', '-o', 'json')).out).earlierRecords, 2);
  assert.match((await load('shops.csv', 'id;zip\n3;4\n')).err, /DUPLICATE_REQUEST.*\n.*pass a new --id/);
  assert.equal(await stored(), '{"id":1,"zip":"01234"}\n{"id":2,"zip":null}\n');
});

test('the advised options work as they are printed', async () => {
  const { load, stored } = await newTopic();
  const files = {
    'bare.csv': '2024-01-05,4\n2024-01-06,5\n',
    'say.tsv': 'id\tsay\n1\t"Go\n2\t3"\n',
    'sql.csv': 'id,n\n1,2\n(1 row)\n',
    'r.tsv': 'mpg\tcyl\nFiat\t21\t4\n',
  };
  for (const [name, text] of Object.entries(files)) {
    const flags = /try: pass (.*?) if /.exec((await load(name, text)).err)[1].split(' ');
    assert.equal((await load(name, text, ...flags)).code, 0);
  }
  assert.deepEqual((await stored()).trim().split('\n'), [
    '{"column_1":"2024-01-05","column_2":4}',
    '{"column_1":"2024-01-06","column_2":5}',
    '{"id":1,"say":"\\"Go"}',
    '{"id":2,"say":"3\\""}',
    '{"id":1,"n":2}',
    '{"row_name":"Fiat","mpg":21,"cyl":4}',
  ]);
});

test('an array or indented JSON in a .jsonl file names the option that reads it', async () => {
  const { load, stored } = await newTopic();
  const files = { 'array.jsonl': '\r\n[\r\n  {"n": 1},\r\n  {"n": 2}\r\n]\r\n', 'indented.ndjson': '{\n  "n": 3\n}\n' };
  for (const [name, text] of Object.entries(files)) {
    const flags = /try: pass (.*?) if .*nothing was stored/.exec((await load(name, text)).err)[1].split(' ');
    assert.equal((await load(name, text, ...flags)).code, 0);
  }
  assert.equal(await stored(), '{"n":1}\n{"n":2}\n{"n":3}\n');
  assert.match((await load('line.jsonl', '[{"n":1},{"n":2}]\n', '--dry-run')).err, /one record; --format json/);
});

test("a note suggests --null, which is part of a load's identity", async () => {
  const { load, stored } = await newTopic();
  const text = 'k,n\na,9.5\nb,..\n';
  assert.match((await load('n.csv', text, '--dry-run')).err, /because of "\.\." on line 3; pass --null \.\. if/);
  assert.equal((await load('n.csv', text, '--null', '..')).code, 0);
  assert.match((await load('n.csv', text)).err, /DUPLICATE_REQUEST.*\n.*in addition to the earlier records/);
  assert.equal(await stored(), '{"k":"a","n":9.5}\n{"k":"b","n":null}\n');
});

test('a dry run checks the whole file and shows its first records', async () => {
  const { load, stored } = await newTopic();
  const dryRun = (name, text) => load(name, text, '--dry-run');
  const text = `n,pad\n${`1,${'x'.repeat(100)}\n`.repeat(12_000)}`;
  const { out, err } = await dryRun('big.csv.gz', gzipSync(`${text}NA,y\n`));
  assert.equal(out, `{"n":1,"pad":"${'x'.repeat(100)}"}\n`.repeat(10));
  assert.match(err, /^column n: null replaces "NA" on line 12002\ndry run: 12,?001 records/m);
  assert.match((await dryRun('big.csv', `${text}1,2,3\n`)).err, /line 12002: the row has 3 cells/);
  for (const name of ['a.json', 'a.csv', 'a'])
    assert.equal((await dryRun(name, '[1,"é"]\n[2]\n')).out, '[1,"é"]\n[2]\n');
  assert.equal((await dryRun('a.json', '[[1],\n[2]]\n')).out, '[1]\n[2]\n');
  assert.equal(await stored(), '');
});

test('a file in another encoding names the option, and a truncated one is stored up to the fault', async () => {
  const { load, stored } = await newTopic();
  const latin = Buffer.from('a,b\n1,x\n2,é\n', 'latin1');
  assert.match((await load('latin.csv', latin)).err, /line 3: the text is not UTF-8.*\n.*--encoding/);
  assert.equal((await load('latin.csv', latin, '--encoding', 'latin1')).code, 0);
  const lines = Buffer.from('"é"\n', 'latin1');
  assert.match((await load('latin.ndjson', lines)).err, /line 1: the text is not UTF-8.*\n.*--encoding/);
  const cut = await load('cut.ndjson.gz', gzipSync('7\n8').subarray(0, -4));
  assert.match(cut.err, /truncated or corrupt/);
  assert.equal(await stored(), '{"a":1,"b":"x"}\n{"a":2,"b":"é"}\n7\n');
});

test('stdin resumes by the ID that a failure prints', async () => {
  const { topic, stored } = await newTopic();
  const { err } = await fleet.execute(['load', topic, '-'], '{"n":1}\n{\n');
  await fleet.succeed(['load', topic, '-', '--id', /--id (\S+) to resume/.exec(err)[1]], '{"n":1}\n{}\n');
  assert.equal(await stored(), '{"n":1}\n{}\n');
});

test('exported records load back with their keys, headers and timestamps, and other JSON stays a value', async () => {
  const source = await newTopic();
  const now = Date.now();
  const records = [
    {
      timestamp: now,
      key: '=a',
      value: '{"id":9007199254740993, "x":1.0}',
      headers: [
        ['h', '1'],
        ['h', { base64: '/g==' }],
      ],
    },
    { timestamp: 0, key: { base64: '/wA=' }, value: null },
    { timestamp: now - 5, key: null, value: '' },
    { timestamp: now, key: '', value: '\0'.repeat(700_000) },
  ].map((record, offset) => ({ topic: 'old', partition: 9, offset, ...record }));
  const lines = records.map((record) => `${JSON.stringify(record)}\n`);
  const dump = (topic, output) => fleet.succeed(['query', topic, '-o', output]);
  const assertRestored = async ({ topic }) =>
    assert.deepEqual(
      JSON.parse(await dump(topic, 'json')).results,
      records.map((each) => ({ ...each, topic, partition: 0 })),
    );

  const broken = await source.load('a.ndjson', `${lines[0]}{"value":1}\n`);
  assert.match(broken.err, /line 2: not an exported record/);
  assert.match((await source.load('a.ndjson', lines.join(''))).err, /is an export.*3 records.*after 1 from earlier/s);
  await assertRestored(source);
  const files = {
    'b.json': await dump(source.topic, 'json'),
    'c.json': JSON.stringify(records, null, 2),
    d: gzipSync(await dump(source.topic, 'ndjson')),
  };
  for (const [name, content] of Object.entries(files)) {
    const copy = await newTopic();
    await copy.load(name, content);
    await assertRestored(copy);
  }

  const plain = await newTopic();
  const own = '{"key":"k","value":"21.5","timestamp":1}\n';
  await plain.load('own.ndjson', own);
  await plain.load('whole.ndjson', lines[0], '--format', 'ndjson');
  await plain.load('keyed.ndjson', lines[0], '--key', 'value.key');
  assert.equal(await plain.stored(), own + lines[0] + lines[0]);

  const keys = ['query', source.topic, '-s', 'key', '-n', '1', '-o', 'csv'];
  assert.equal(await fleet.succeed(keys), "key\n'=a\n");
  assert.equal(await fleet.succeed([...keys, '--no-formula-guard']), 'key\n=a\n');
});
