/** A protobuf topic in the console: its records as JSON, its schema, and the ways of writing to it. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Client } from '@fleetmq/client/node';
import { buildOrder } from '@fleetmq/schema/testing';
import { startTestFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab, columns } from './testing/console-tab.ts';

const fields = 'uint64 id = 1; string zip = 2;';
const hex = (bytes) => Buffer.from(bytes).toString('hex');
const order = (id, zip = '') => JSON.stringify({ id, zip });
/** A valid order, one with an unknown field, and a truncated one. */
const stored = ['08ffffffffffffffffff0112044f736c6f', '08024801', '12ff'];

describe('schemas in the console', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  let client: Client;
  let tab: ConsoleTab;
  const read = async (topic) => (await client.query({ topic }).toArray()).map(({ valueBytes }) => hex(valueBytes));
  const create = async (topic, schema = buildOrder(fields)) => {
    await client.admin.topics.create(topic, { partitions: 1 });
    await client.admin.schemas.set(topic, schema);
  };
  const startImport = async (topic, name, content) => {
    await create(topic);
    await tab.go(`topics/${topic}`);
    await tab.sees(`fleetmq schema get ${topic}`);
    await tab.click('Import');
    await tab.chooseFile(name, content);
  };

  before(async () => {
    const fleet = stack.use(await startTestFleet({ controllers: 1, brokers: 1, inMemory: true }));
    ({ client } = fleet);
    tab = await ConsoleTab.open(stack.use(await launchChromium()), fleet.url);
    await create('orders');
    await client.producer().send(stored.map((each) => ({ topic: 'orders', value: Buffer.from(each, 'hex') })));
  });
  after(() => stack.disposeAsync());

  test('records are decoded, and those that do not fit are counted', async () => {
    await tab.go('topics/orders');
    await tab.seesRows('Records', columns(4), ['0x12ff', order('2'), order('18446744073709551615', 'Oslo')]);
    await tab.sees(/Showing bytes for 1 record .* offset 2 of orders-0/);
    await tab.sees('The JSON of 1 record leaves out fields');
    await tab.audit();
    await tab.fill({ Filter: 'oslo' });
    await tab.submit('Search', '1 record found among 3 read');
    await tab.sees('Finds this text in keys and string fields');
  });

  test('an export imports byte for byte, and a copy keeps its bytes', async () => {
    await tab.go('topics/orders');
    await tab.sees('All 3 records');
    await tab.click('Export');
    const exported = await tab.download('Export');
    assert.equal(JSON.parse(exported.split('\n')[0]).decoded.zip, 'Oslo');
    await startImport('copy', 'orders.ndjson', exported);
    await tab.sees('The file has 3 records');
    await tab.submit('Import', 'Imported 3 records');

    await tab.click('Offset 1 of partition 0');
    await tab.sees('Only Hex shows them');
    assert.equal(await tab.copy('the value'), order('2'));
    await tab.click('Resend');
    await tab.submit('Send', 'Stored in copy at offset 3');
    assert.deepEqual(await read('copy'), [...stored, stored[1]]);
    await tab.page.keyboard.press('Escape');
  });

  test('a topic from Kafka shows its prefixed JSON, and the settings that have no effect', async () => {
    await client.admin.topics.create('moved', { config: { 'compression.type': 'lz4' } });
    await client.producer().send({ topic: 'moved', value: '\0\0\0\0\x01{"n":1}' });
    await tab.go('topics/moved');
    await tab.seesRows('Records', columns(4), ['{"n":1}']);
    await tab.go('topics/moved/settings');
    await tab.sees('no effect: producers choose the compression');
  });

  test('CSV is imported by the types of the fields', async () => {
    await startImport('imported', 'bad.csv', 'id,zip\n1,12345\nx,\n');
    await tab.sees(/line 3: .*shop\.Order\.id/);
    await tab.chooseFile('good.csv', 'id,zip\n1,12345\n2,\n');
    await tab.sees('It is stored as shop.Order');
    await tab.submit('Import', 'Imported 2 records');
    await tab.seesRows('Records', columns(4), [order('2'), order('1', '12345')]);
  });

  test('produced JSON is encoded, and the live tail follows a new version', async () => {
    await create('live');
    await tab.go('topics/live?from=live');
    await tab.sees('Waiting for new records');
    await tab.click('Produce');
    await tab.fill({ Value: '{"idd": 7}' });
    await tab.submit('Send', /"idd" is unknown/);
    await tab.fill({ Value: '{"id": 7}' });
    await tab.submit('Send', 'Stored in live');
    await tab.seesRows('Records', columns(4), [order('7')]);
    const next = buildOrder(
      `${fields} repeated Item items = 3;`,
      'message Item { Size size = 1; } enum Size { S = 0; L = 1; }',
    );
    await client.admin.schemas.set('live', next);
    await tab.seesRows('Records', columns(4), ['{"id":"7","zip":"","items":[]}']);
    assert.deepEqual(await read('live'), ['0807']);
  });

  test('the schema tab shows versions, fields and enforcement', async () => {
    await tab.go('topics/live/schema');
    await tab.seesRows('Versions', columns(0), ['2', '1']);
    await tab.seesRows('Fields of shop.Item', columns(1, 2, 3), ['size shop.Size S, L']);
    await tab.sees('Not enforced');
    await client.admin.topics.configure('live', { config: { 'schema.enforce': 'true' } });
    await tab.sees('Version 2 is enforced');
    await tab.audit();
    await tab.click('1', 'link');
    await tab.seesRows('Fields of shop.Order', columns(1), ['id', 'zip']);
    await tab.sees('Version 2 is in effect');

    await create('readings', { jsonSchema: { type: 'object', title: '<b>Reading</b>', items: { $dynamicRef: '#' } } });
    await tab.go('topics/readings/schema');
    await tab.sees('"title": "<b>Reading</b>"');
    await tab.sees('$dynamicRef at "#/items"');
    await tab.sees('Full compatibility');
    await client.admin.topics.configure('readings', { config: { 'schema.compatibility': 'backward' } });
    await tab.sees('Backward compatibility');
    await tab.audit();
  });
});
