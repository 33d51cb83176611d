/** Everyday work with records in the console: searching, stepping through them, importing, and sending back dead letters. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { type Client, NonRetriableError, type Producer } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab, columns, phone } from './testing/console-tab.ts';

const hex = (bytes) => bytes && Buffer.from(bytes).toString('hex');
const contentOf = ({ keyBytes, valueBytes, headers }) => [
  hex(keyBytes),
  hex(valueBytes),
  headers.map(({ key, value }) => [key, hex(value)]),
];

describe('records in the console', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  let client: Client;
  let producer: Producer;
  let tab: ConsoleTab;
  const read = (topic) => client.query({ topic }).toArray();
  const create = (topic, config = {}) => client.admin.topics.create(topic, { partitions: 1, config });
  const startImport = async (topic, name, content) => {
    await create(topic);
    await tab.go(`topics/${topic}`);
    await tab.sees('No records yet');
    await tab.click('Import');
    await tab.chooseFile(name, content);
  };

  before(async () => {
    const fleet = stack.use(await startTestFleet({ controllers: 1, brokers: 1, inMemory: true }));
    ({ client } = fleet);
    producer = client.producer();
    tab = await ConsoleTab.open(stack.use(await launchChromium()), fleet.url);
    await create('mixed');
    const headers = [
      ['h', 'one'],
      ['h', Uint8Array.of(0xfe)],
    ];
    const records = [
      { key: 'Order-7', value: '{"id":9007199254740993, "price":1.10}', headers },
      { key: Uint8Array.of(0xff, 0), value: Uint8Array.of(0xff, 0, 13, 10) },
      { key: 'order-7', value: null },
      { value: '{"city":"M\\u00fcnchen","note":"a.b > c"}' },
      { key: '', value: '' },
      { value: '{"base64":"YQ=="} about ORDER-7' },
    ];
    await producer.send(records.map((each, n) => ({ topic: 'mixed', timestamp: Date.now() - 9_000 + n, ...each })));
  });
  after(() => stack.disposeAsync());

  test('plain text in the filter searches keys and values', async () => {
    await tab.go('topics/mixed');
    for (const [filter, offsets] of [
      ['order-7', ['5', '2', '0']],
      ['münchen', ['3']],
      ['"price":1.1', ['0']],
      ['"a.b > c"', ['3']],
      ['order.7', []],
    ]) {
      await tab.fill({ Filter: filter });
      await tab.submit('Search', new RegExp(`${offsets.length} records? found among 6 read`));
      await tab.seesRows('Records', columns(0), offsets);
      assert.equal(await tab.page.getByText('An expression failed').count(), 0);
    }
    await tab.sees('Finds this text in keys and values');
    await tab.go('topics/mixed/aggregate?where=order-7');
    await tab.seesRows('Aggregates', columns(0), ['3']);
  });

  test('shows the current value of each key as text, a page at a time', async () => {
    await create('state');
    const many = Array.from({ length: 100 }, (_, index) => [`k${100 + index}`, 'v']);
    const written = [['<b>', 'old'], ['gone', '1'], ...many, ['<b>', '<img src=x>'], ['gone', null], [null, '2']];
    await producer.send(written.map(([key, value]) => ({ topic: 'state', key, value })));
    await tab.go('topics/state/values');
    await tab.sees('1 to 100 of 101 values');
    await tab.sees('Skipped 1 record without a key');
    await tab.click('Next keys');
    await tab.seesRows('Records', columns(0, 1), ['k199 v']);
    await tab.fill({ 'Key starts with': '<' });
    await tab.click('Search');
    await tab.seesRows('Records', columns(0, 1), ['<b> <img src=x>']);
    await tab.audit();
  });

  test('plain text matches however JSON has escaped or spaced it', async () => {
    await create('spellings');
    const long = 'a&'.repeat(600);
    const values = [
      String.raw`{"url":"https:\/\/shop.example\/a"}`,
      String.raw`{"url":"https://shop.example/a?b=1\u0026c=é"}`,
      String.raw`{"name":"O\u0027Brien M\u00FCller \ud83d\ude00","phone":"\u002B49"}`,
      '{"id":7,"status":"failed"}',
      '{"id": 7, "status": "failed"}',
      String.raw`{"body":"{\"status\":\"failed\"}","path":"C:\\temp"}`,
      long,
    ];
    await producer.send(values.map((value) => ({ topic: 'spellings', value })));
    for (const [filter, offsets] of [
      ['https://shop.example/a', ['1', '0']],
      ['b=1&c=é', ['1']],
      ["o'brien MÜLLER 😀", ['2']],
      ['"status": "failed"', ['5', '4', '3']],
      ['+49', ['2']],
      ['7,"status":"failed"', ['4', '3']],
      ['C:\\temp', ['5']],
      [long, ['6']],
      ['shop/example', []],
    ]) {
      await tab.go(`topics/spellings?where=${encodeURIComponent(filter)}`);
      await tab.seesRows('Records', columns(0), offsets);
      await tab.sees(new RegExp(`${offsets.length} records? found among 7 read`));
    }
  });

  test('a search that finds no key or value offers to search the headers', async () => {
    await producer.send('spellings', 'v', { headers: { error: 'Card declined (51)' } });
    await tab.go(`topics/spellings?where=${encodeURIComponent('card declined (51)')}`);
    await tab.sees('No key or value contains this text');
    await tab.audit();
    await tab.click('Search the headers');
    await tab.seesRows('Records', columns(0), ['7']);
  });

  test('an array in a .jsonl file names the command that reads it', async () => {
    await startImport('array', 'array.jsonl', '[\n  {"n":1}\n]\n');
    await tab.sees('use fleetmq load --format json');
    await tab.page.keyboard.press('Escape');
  });

  test('a refused import does not count the records of another file as its own', async () => {
    await startImport('daily', 'daily.ndjson', '{"n":1}\n{"n":2}\n');
    await tab.submit('Import', 'Imported 2 records.');
    await tab.click('Import');
    await tab.chooseFile('daily.ndjson', '{"n":3}\n{"n":4}\n{"n":5}\n');
    await tab.submit('Import', 'To import this file separately');
    await tab.sees(/^0 records stored.*An earlier import under this file name stored 2 records/);
    await tab.field('Start a new import instead of resuming').check();
    await tab.submit('Import', 'Imported 3 records.');
  });

  test('listing, exporting and resending warn that an open transaction hides records', async () => {
    await create('held');
    const letter = { headers: { 'dead-letter.topic': 'daily' } };
    await producer.send('held', 'before', letter);
    await using transactional = client.transactionalProducer({ transactionalId: 'slow' });
    await transactional.transaction(async (transaction) => {
      await transaction.send('held', 'inside', letter);
      await tab.go('topics/held');
      await tab.sees('The open transaction of slow');
      for (const action of ['Export', 'Send back all matches']) {
        await tab.click(action);
        await tab.page.getByRole('dialog').getByText('hides up to 1 record').waitFor();
        await tab.click('Cancel');
      }
    });
    await tab.sees('the list may be incomplete');
    await tab.audit();
    await tab.submit('Search again', 'All 2 records');
  });

  test('a record has copy buttons, and leads to its neighbors beyond the loaded page', async () => {
    await tab.go('topics/mixed');
    await tab.click('Offset 1 of partition 0');
    assert.equal(await tab.copy('the value as base64'), '/wANCg==');
    await tab.click('Next');
    assert.equal(await tab.copy('the key'), 'Order-7');
    assert.equal(await tab.copy('the value'), '{"id":9007199254740993, "price":1.10}');
    assert.equal(await tab.copy('the headers'), 'h=one\nh=/g==');
    assert.equal(JSON.parse(await tab.copy('the record as JSON')).offset, 0);
    await tab.whyDisabled('Next');
    await tab.audit();
    await tab.click('Previous');
    await tab.sees('ff 00 0d 0a');
    await tab.click('Close');

    await create('long');
    await producer.send(Array.from({ length: 101 }, (_, n) => ({ topic: 'long', value: `number ${n}` })));
    await tab.go('topics/long?from=oldest');
    await tab.sees(/^100 records/);
    await tab.page.getByRole('region', { name: 'Records' }).press('End');
    await tab.click('Offset 99 of partition 0');
    await tab.click('Next');
    assert.equal(await tab.copy('the value'), 'number 100');
    await tab.click('Close');
  });

  test('an export loads back with its keys, values, headers and timestamps', async () => {
    await tab.go('topics/mixed');
    await tab.sees('All 6 records');
    await tab.click('Export');
    const file = await tab.download('Export');
    await startImport('copy', 'mixed.ndjson', file);
    await tab.sees('The file has 6 records. It is an export');
    await tab.seesRows('Preview', columns(1, 3), ['Order-7 2', '0xff00 0', 'order-7 0', 'none 0', 'empty 0']);
    await tab.audit();
    await tab.submit('Import', 'Imported 6 records.');
    const restored = async (topic) => (await read(topic)).map((record) => [record.timestampMs, ...contentOf(record)]);
    assert.deepEqual(await restored('copy'), await restored('mixed'));

    await startImport('envelopes', 'mixed.ndjson', file);
    await tab.fill({ Format: ['NDJSON values'] });
    await tab.submit('Import', /^All 6 records/);
    assert.equal((await read('envelopes')).map(({ value }) => `${Buffer.from(value)}\n`).join(''), file);
  });

  test('a file is not treated as an export just because it has fields named key and value', async () => {
    const line = '{"key":"hall","value":"21.5","timestamp":1700000000000}';
    await startImport('readings', 'readings.ndjson', line);
    await tab.sees('Each line becomes a value.');
    await tab.click('Import');
    await tab.seesRows('Records', columns(3, 4), [`none ${line}`]);
  });

  test('the preview points out an ambiguity, offers the options that resolve it, and shows what will be stored', async () => {
    await startImport('shops', 'shops.csv.gz', gzipSync('a,b\n'));
    await tab.sees('The file is compressed with gzip');
    await tab.chooseFile(
      'shops.csv',
      Buffer.from('name;zip;rent\nCafé;80331;1.250\nDeli;10115;7\nTotal;;1.257\n', 'latin1'),
    );
    await tab.click('Encoding: windows-1252');
    await tab.page.getByRole('button', { name: 'Decimal mark: ,' }).waitFor();
    await tab.audit();
    await tab.click('Decimal mark: ,');
    await tab.fill({ 'Footer rows to skip': '1', 'Text columns': 'zip' });
    const values = ['{"name":"Café","zip":"80331","rent":1250}', '{"name":"Deli","zip":"10115","rent":7}'];
    await tab.seesRows('Preview', columns(0), values);
    await tab.sees('name (text), zip (text), rent (number');
    await tab.audit();
    assert.deepEqual(await read('shops'), []);
    await tab.fill({ 'Key expression': 'value.name' });
    await tab.submit('Import', 'Imported 2 records.');
    await tab.seesRows('Records', columns(3, 4), [`Deli ${values[1]}`, `Café ${values[0]}`]);

    await startImport('bank', 'bank.tsv', Buffer.from('\ufeff1\t"a\n2\tb\n', 'utf16le'));
    await tab.fill({ 'Column names': 'id, "payee, short"', Quotes: ['Ordinary characters'], Delimiter: '\\t' });
    await tab.seesRows('Preview', columns(0), ['{"id":1,"payee, short":"\\"a"}', '{"id":2,"payee, short":"b"}']);
    await tab.click('Cancel');
  });

  test('dead letters go back to their topic intact, singly or all that match', async () => {
    await create('jobs');
    await create('jobs.dead', { 'max.message.bytes': '4096' });
    const headers = [
      ['trace', 'a'],
      ['trace', Uint8Array.of(0xff)],
    ];
    await producer.send([
      { topic: 'jobs', key: 'first', value: Uint8Array.of(0xff, 1), headers },
      { topic: 'jobs', key: 'eu-split', value: randomBytes(8_000), headers },
      { topic: 'jobs', key: 'eu-deleted', value: null },
      { topic: 'jobs', key: 'eu-headers', value: 'v', headers: { large: randomBytes(8_000) } },
    ]);
    const consumer = client.consumer({ group: 'workers', topic: 'jobs', from: 'earliest' });
    const eachRecord = () => {
      throw new NonRetriableError('no stock');
    };
    const running = consumer.run({ eachRecord, deadLetterTopic: 'jobs.dead' });
    await waitFor(
      'the last dead letter',
      async () => `${Buffer.from((await read('jobs.dead')).at(-1)?.key ?? '')}` === 'eu-headers',
    );
    await consumer.close();
    await running;
    await producer.send('jobs.dead', 'a note', { key: 'eu-note' });
    const originals = (await read('jobs')).map(contentOf);

    await tab.go('topics/jobs.dead?from=oldest');
    for (const offset of [0, 2]) {
      await tab.click(`Offset ${offset} of partition 0`);
      await tab.submit('Send back', 'This sends 1 record to jobs.');
      await tab.submit('Send back', 'Sent 1 record to jobs.');
      await tab.click('Done');
      await tab.click('Close');
    }
    await tab.go('topics/jobs.dead?where=eu-');
    await tab.sees(/found among/);
    await tab.fill({ Filter: 'typed but not searched' });
    await tab.submit('Send back all matches', 'This sends 2 records to jobs. Left out: 1 record');
    await tab.sees('The search has the filter eu-.');
    await tab.sees(/1 dead letter cannot be sent.*lacks the record's headers/s);
    await tab.audit();
    await producer.send('jobs.dead', 'after the preview', { key: 'eu-late', headers: { 'dead-letter.topic': 'jobs' } });
    await tab.submit('Send back', 'Sent 2 records to jobs.');
    await tab.click('Done');
    assert.deepEqual(
      (await read('jobs')).slice(4).map(contentOf),
      [0, 1, 1, 2].map((index) => originals[index]),
    );
  });

  test('a topic lists its groups with their lag in it, and a group shows its subscription', async () => {
    const partitions = ['mixed', 'long'].map((topic) => ({ topic, partition: 0 }));
    await client.admin.groups.reset('archive', 2, { partitions });
    await using consumer = client.consumer({ group: 'watchers', topics: /^mix/ });
    void consumer.run({ eachRecord: () => undefined });
    await tab.go('topics/mixed');
    await tab.click('Consumers', 'link');
    await tab.seesRows('Groups', (rows) => [columns(0, 2)(rows), rows[0]?.[3]], [['archive 0', 'watchers 1'], '4']);
    await tab.audit();
    await tab.click('watchers', 'link');
    await tab.sees('Subscribes to /^mix/');
    await tab.audit();
    await tab.go('topics/bank/groups');
    await tab.sees('No consumer group reads this topic');
  });

  test('the import dialog fits a phone', async () => {
    await tab.page.setViewportSize(phone);
    await startImport('small', 'small.csv', 'a,b\n1,x\n');
    await tab.sees('The file has 1 record.');
    await tab.audit();
  });
});
