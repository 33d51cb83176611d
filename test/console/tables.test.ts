/** Tabular data in the console: its schema, its export, and how lists and charts show it. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import type { Client } from '@fleetmq/client/node';
import { buildOrder } from '@fleetmq/schema/testing';
import { startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab, columns, phone } from './testing/console-tab.ts';

describe('tabular data in the console', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  let client: Client;
  let tab: ConsoleTab;
  const create = (topic) => client.admin.topics.create(topic, { partitions: 1 });
  const send = (topic, values) => client.producer().send(values.map((value) => ({ topic, value })));
  const read = async (topic) => (await client.query({ topic }).toArray()).map(({ value }) => `${Buffer.from(value)}`);
  const exportCsv = async (choices = {}) => {
    await tab.click('Export');
    await tab.fill({ Format: ['CSV, for spreadsheets'], ...choices });
    return (await tab.download('Export')).slice(1);
  };

  before(async () => {
    const fleet = stack.use(await startFleet({ controllers: 1, brokers: 1 }));
    ({ client } = fleet);
    tab = await ConsoleTab.open(stack.use(await launchChromium()), fleet.url);
  });
  afterEach(() => tab.page.goto('about:blank'));
  after(() => stack.disposeAsync());

  test('all matches of an imported table are exported with its columns, and import again', async () => {
    const rows = Array.from({ length: 300 }, (_, n) => `${n},"Oslo, ${n}",0${n},${n % 2 === 0}\r\n`);
    const header = 'id,city,zip,even\r\n';
    await create('cities');
    await client.load('cities', new Blob([header, ...rows]), { format: 'csv' });
    await tab.go('topics/cities?where=value.even');
    await tab.sees(/^100 records/);
    const csv = await exportCsv();
    assert.equal(csv, header + rows.filter((_, n) => n % 2 === 0).join(''));

    await create('even');
    await tab.go('topics/even');
    await tab.sees('No records yet');
    await tab.click('Import');
    await tab.chooseFile('cities.csv', csv);
    await tab.submit('Import', 'Imported 150 records.');
    assert.deepEqual(
      await read('even'),
      (await read('cities')).filter((_, n) => n % 2 === 0),
    );
  });

  test('the columns are those of all values, with every digit and the formula guard', async () => {
    await create('mixed');
    await send('mixed', ['{"=a": "=1+1", "b": {"c": [1, {}]}}', '{}', '{"id": 9007199254740993}']);
    await tab.go('topics/mixed?from=oldest');
    await tab.sees('All 3 records');
    assert.equal(await exportCsv(), `'=a,b,id\r\n'=1+1,"{""c"":[1,{}]}",\r\n,,\r\n,,9007199254740993\r\n`);
    const whole = await exportCsv({ Columns: ['The whole record: position, time, key, value and headers'] });
    assert.match(whole, /^topic,partition,offset,timestamp,key,value,headers\r\nmixed,0,0,/);
  });

  test('a pasted schema is checked, set and enforced', async () => {
    const schemaOf = (type) => JSON.stringify({ type: 'object', properties: { celsius: { type } } });
    await create('readings');
    await tab.go('topics/readings/schema');
    await tab.click('Add a schema');
    await tab.fill({ 'JSON Schema': '{"type": "record", "name": "Reading"}' });
    await tab.submit('Check', 'Avro is not supported');
    await tab.fill({ 'JSON Schema': schemaOf('number') });
    await tab.submit('Check', 'The schema is valid.');
    await tab.audit();
    assert.deepEqual(await client.admin.schemas.list(), []);
    await tab.submit('Set schema', 'Not enforced');
    await tab.click('Enforce');
    await tab.submit('Enforce', 'Version 1 is enforced');
    await assert.rejects(send('readings', ['{"celsius": "warm"}']), /celsius/);

    await tab.click('Add a version');
    await tab.fill({ 'JSON Schema': schemaOf('string') });
    await tab.submit('Check', /may break producers or consumers.*Version 1: .*celsius/s);
    await tab.submit('Set it anyway', 'Version 2 is enforced');
    await tab.seesRows('Versions', columns(0, 1), ['2 JSON Schema Forced', '1 JSON Schema ']);
    await tab.audit();
  });

  test('an uploaded descriptor set becomes a schema, and its source is explained', async () => {
    await create('orders');
    await tab.go('topics/orders/schema');
    await tab.click('Add a schema');
    await tab.chooseFile('order.proto', 'syntax = "proto3";\nmessage Order {}');
    await tab.submit('Check', 'must be compiled first');
    await tab.chooseFile('order.binpb', Buffer.from(buildOrder('uint64 id = 1;').protobuf));
    await tab.fill({ 'Protobuf message': 'shop.Order' });
    await tab.submit('Check', 'The schema is valid.');
    await tab.click('Set schema');
    await tab.seesRows('Fields of shop.Order', columns(1), ['id']);
    await tab.click('Add a version');
    await tab.chooseFile('order.binpb', Buffer.from(buildOrder('uint64 id = 1; string zip = 2;').protobuf));
    await tab.submit('Check', 'compatible with version 1');
  });

  test('a long key is shown in full, and the list includes a record that was resent', async () => {
    await create('keyed');
    await client.producer().send('keyed', 'v', { key: '3f2b8c1e-7a4d-4e9b-b6c5-0d1e2f3a4b5c' });
    await tab.go('topics/keyed');
    await tab.sees('3f2b8c1e');
    assert.deepEqual(await tab.clippedCells('Records'), []);
    await tab.click('Offset 0 of partition 0');
    await tab.click('Resend');
    await tab.click('Send');
    await tab.seesRows('Records', columns(0), ['1', '0']);
  });

  test('a bar has its exact value, and an empty group is labelled as such', async () => {
    await create('visits');
    await send('visits', [...Array(1_004).fill('{"page":""}'), '{"page":"home"}']);
    await tab.go('topics/visits/aggregate?select=count()&by=value.page');
    await tab.sees('2 rows');
    assert.deepEqual(await tab.page.locator('.bars > div').allTextContents(), ['(empty)1,004', 'home1']);
  });

  test('on a phone, the lists of partitions and jobs need no sideways scrolling', async () => {
    await client.admin.queues.create('emails');
    await client.queue('emails').add('v', { jobId: 'welcome-customer-1234567' });
    await tab.page.setViewportSize(phone);
    for (const [route, name] of [
      ['topics/emails/partitions', 'Partitions'],
      ['queues/emails', 'Jobs'],
    ]) {
      await tab.go(route);
      const table = tab.page.locator(`section.table[aria-label="${name}"]`);
      assert.equal(await table.evaluate((element) => element.scrollWidth - element.clientWidth), 0, name);
    }
  });
});
