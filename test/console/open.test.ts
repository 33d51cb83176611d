/** A user walks through every screen of the console on an open cluster. The tests share one tab and build on each other. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { type Client, codec, type Producer } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab, columns, phone } from './testing/console-tab.ts';

const markup = '<img src=x onerror=alert(1)>';
const wideJson = `{"id":9007199254740993,"note":"${markup}"}`;
const firstMs = Math.floor(Date.now() / 60_000) * 60_000 - 600_000;

describe('the console of an open cluster', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  let fleet: TestFleet;
  let client: Client;
  let producer: Producer;
  let tab: ConsoleTab;
  const read = async (topic) => client.query({ topic }).toArray();
  const firstOffset = (rows) => rows[0]?.[0];

  before(async () => {
    fleet = stack.use(await startTestFleet({ controllers: 1, brokers: 2, inMemory: true }));
    ({ client } = fleet);
    producer = client.producer();
    tab = await ConsoleTab.open(stack.use(await launchChromium()), fleet.url);
  });
  after(() => stack.disposeAsync());

  test('an empty cluster shows how to send a first record, in at most 250 KB from the gateway alone', async (t) => {
    await tab.go('');
    await tab.sees('The cluster is healthy');
    await tab.sees('Backup is off');
    await tab.sees('fleetmq produce greetings');
    const loads = await tab.page.evaluate(() =>
      ['navigation', 'resource'].flatMap((type) => performance.getEntriesByType(type).map((entry) => entry.toJSON())),
    );
    assert.deepEqual(
      loads.filter(({ name }) => !name.startsWith(fleet.url)),
      [],
    );
    const bytes = loads
      .filter(({ initiatorType }) => initiatorType !== 'fetch')
      .reduce((sum, load) => sum + load.encodedBodySize, 0);
    t.diagnostic(`the first load is ${bytes} bytes`);
    assert.ok(bytes > 50_000 && bytes <= 250_000, `${bytes} bytes`);
    await tab.audit();
  });

  test('creates a topic by keyboard, and keeps the input when the cluster refuses it', async () => {
    await tab.click('Topics', 'link');
    await tab.sees('No topics yet');
    await tab.page.keyboard.press('Tab');
    await tab.page.keyboard.press('Enter');
    await tab.sees('Create a topic');
    for (const text of ['orders', '1', '1', 'soon']) {
      await tab.page.keyboard.type(text);
      await tab.page.keyboard.press(text === 'soon' ? 'Enter' : 'Tab');
    }
    await tab.sees(/retention\.ms/);
    await tab.audit();
    await tab.fill({ Retention: '7' });
    await tab.submit('Create', 'needs a unit');
    await tab.fill({ Retention: '2d' });
    await tab.submit('Create', 'No records yet');
    assert.deepEqual((await client.admin.topics.describe('orders')).topic.config, { 'retention.ms': '172800000' });
  });

  test('produces a record, and shows markup as text and 64-bit numbers digit for digit', async () => {
    await client.admin.topics.create('notes');
    await tab.go('topics/notes');
    await tab.click('Produce');
    await tab.fill({ Value: wideJson, Key: '=1+1', Headers: 'trace=a=b' });
    await tab.submit('Send', 'at offset 0 of partition 0');
    await tab.seesRows('Records', columns(0, 3, 4), [`0 =1+1 ${wideJson}`]);
    await tab.click('Offset 0 of partition 0');
    await tab.sees('trace: a=b');
    const value = tab.page.getByRole('region', { name: 'Value' });
    assert.equal(await value.locator('pre').textContent(), `{\n  "id": 9007199254740993,\n  "note": "${markup}"\n}`);
    await tab.audit();
    await value.getByRole('button', { name: 'Hex' }).click();
    await tab.sees('7b 22 69 64 22 3a');
    await tab.click('Close');
  });

  test('resends binary records byte for byte, and exports them', async () => {
    await producer.send('notes', Uint8Array.of(0xff, 0, 13, 10), { headers: { raw: Uint8Array.of(0xfe) } });
    await tab.click('Search');
    await tab.click('Offset 1 of partition 0');
    await tab.click('Resend');
    await tab.submit('Send', 'at offset 2 of partition 0');
    await tab.page.keyboard.press('Escape');
    const [, original, copy] = await read('notes');
    assert.deepEqual([copy.key, copy.value, copy.headers], [null, original.value, original.headers]);

    await tab.click('Export');
    await tab.fill({ Format: ['CSV, for spreadsheets'] });
    const csv = await tab.download('Export');
    assert.match(csv, /,'=1\+1,"{""id"":9007199254740993,/);
    assert.match(csv, /"{""base64"":""\/wANCg==""}"/);
    await tab.click('Export');
    await tab.fill({ Format: ['CSV, for spreadsheets'] });
    await tab.click('Omit the formula guard', 'checkbox');
    assert.equal(await tab.download('Export'), csv.replace("'=1+1", '=1+1'));
  });

  test('pages through records newest first, and jumps to an offset or a time that the URL keeps', async () => {
    const order = (n) => JSON.stringify({ n, country: ['DE', 'JP', 'US'][n % 3] });
    await Promise.all(
      Array.from({ length: 300 }, (_, n) => producer.send('orders', order(n), { timestamp: firstMs + n * 1_000 })),
    );
    await tab.go('topics/orders');
    await tab.seesRows('Records', firstOffset, '299');
    await tab.submit('Load more', /^200 records/);
    await tab.page.getByRole('region', { name: 'Records' }).press('End');
    await tab.seesRows('Records', (rows) => [rows.length < 50, rows.at(-1)[0]], [true, '100']);

    await tab.click('Export');
    await tab.fill({ Records: ['Everything that matches the search'] });
    const lines = (await tab.download('Export')).trimEnd().split('\n');
    assert.deepEqual(
      lines.map((line) => JSON.parse(line).value),
      Array.from({ length: 300 }, (_, n) => order(n)),
    );

    await tab.fill({ 'Start at': ['Offset'], Offset: '42' });
    await tab.click('Search');
    await tab.seesRows('Records', firstOffset, '42');
    await tab.fill({ 'Start at': ['Time'], 'Local time': new Date(firstMs + 120_000).toISOString().slice(0, 16) });
    await tab.click('Search');
    await tab.seesRows('Records', firstOffset, '120');
    await tab.page.goBack();
    await tab.seesRows('Records', firstOffset, '42');
    assert.equal(await tab.field('Offset').inputValue(), '42');
    await tab.go('topics/orders?from=yesterday');
    await tab.sees('invalid position "yesterday"');
  });

  test('checks a filter while it is typed, and reports a field that no record has', async () => {
    await tab.go('topics/orders');
    await tab.fill({ Filter: 'vaule.n == 7' });
    assert.equal(await tab.page.locator('mark').textContent(), 'vaule');
    await tab.audit();
    await tab.fill({ Filter: 'value.m == 7' });
    await tab.submit('Search', 'An expression failed for 300 records');
    await tab.fill({ Filter: 'value.n in [7, 250]' });
    await tab.submit('Search', '2 records found among 300 read');
    await tab.page.reload();
    await tab.seesRows('Records', columns(0), ['250', '7']);
  });

  test('aggregates as a table and a chart, and follows new records', async () => {
    await tab.click('Aggregate', 'link');
    await tab.fill({ 'Group by (one per line)': 'value.country as country' });
    await tab.click('Run');
    await tab.seesRows('Aggregates', columns(0, 1), ['DE 100', 'JP 100', 'US 100']);
    await tab.click('Follow new records', 'checkbox');
    await producer.send('orders', '{"n":300,"country":"DE"}', { timestamp: firstMs });
    await tab.seesRows('Aggregates', columns(0, 1), ['DE 101', 'JP 100', 'US 100']);
    await tab.click('Export CSV');
    assert.equal(await tab.download('Export'), '\ufeffcountry,count()\r\nDE,101\r\nJP,100\r\nUS,100\r\n');
    await tab.fill({ 'Group by (one per line)': '', 'Time window': ['1 minute'] });
    await tab.click('Run');
    await tab.seesRows('Aggregates', columns(1), ['60', '60', '60', '60', '61']);
    await tab.page.locator('figure canvas').waitFor();
    await tab.audit();
  });

  test('the live tail uses one stream, closes it while hidden, and continues after a gateway restart', async () => {
    await tab.go('topics/notes?partition=0&where=text != "filtered"');
    await tab.submit('Live tail', 'Waiting for new records');
    await producer.send('notes', 'filtered');
    await producer.send('notes', 'one');
    await tab.seesRows('Records', columns(4), ['one']);
    assert.equal(tab.streams.size, 1);

    await tab.setHidden(true);
    await waitFor('the stream closes', () => tab.streams.size === 0);
    await producer.send('notes', 'two');
    await tab.setHidden(false);
    await tab.seesRows('Records', columns(4), ['two', 'one']);

    await fleet.processes.kill('gateway', 1, 'SIGKILL');
    await tab.sees('Reconnecting…');
    await fleet.processes.restart('gateway', 1);
    await producer.send('notes', 'three');
    await tab.seesRows('Records', columns(4), ['three', 'two', 'one']);
    await tab.page.getByText('Reconnecting…').waitFor({ state: 'detached' });
  });

  test('imports a file once, however often it is chosen', async () => {
    await client.admin.topics.create('shops');
    await tab.go('topics/shops');
    for (const outcome of ['Imported 2 records.', 'An earlier import of this file stored 2 records.']) {
      await tab.click('Import');
      await tab.chooseFile('shops.csv', 'name,zip\nKiosk,01067\nDeli,5\n');
      await tab.submit('Import', outcome);
    }
    await tab.seesRows('Records', columns(4), ['{"name":"Deli","zip":"5"}', '{"name":"Kiosk","zip":"01067"}']);
  });

  test('an import that fails reports the records that it has stored', async () => {
    await client.admin.topics.create('partial');
    await tab.go('topics/partial');
    await tab.click('Import');
    await tab.chooseFile('partial.ndjson', `${'{"n":1}\n'.repeat(5_000)}{broken\n`);
    await tab.sees(/line 5001: invalid JSON.*would store only the records before/s);
    await tab.submit('Import', /^5,000 records stored/);
    assert.equal((await read('partial')).length, 5_000);
    await tab.click('Cancel');
    await tab.go('topics/shops');
    await client.admin.topics.delete('partial');
  });

  test('adds partitions, changes a setting, and deletes a topic only after its name is typed', async () => {
    await tab.click('Partitions', 'link');
    await tab.click('Add partitions');
    await tab.fill({ 'New total': '2' });
    await tab.click('Add partitions');
    await tab.seesRows('Partitions', columns(0, 1, 5, 6), ['0 In sync 0 2', '1 In sync 0 0']);
    await tab.audit();
    await tab.click('Settings', 'link');
    await tab.click('Edit retention.bytes');
    await tab.fill({ Value: '1GiB' });
    await tab.submit('Save', '1073741824 (1.0 GiB)');
    await tab.audit();
    await tab.submit('Delete topic', /permanently deletes shops and its 2 records/);
    await client.producer().send('shops', 'late', { key: 'late' });
    await tab.sees('and its 3 records');
    await tab.fill({ 'Type the name to confirm': 'shop' });
    await tab.submit('Delete topic', 'Type shops to confirm.');
    await tab.fill({ 'Type the name to confirm': 'shops' });
    await tab.click('Delete topic');
    await tab.seesRows('Topics', columns(0), ['notes', 'orders']);
    await tab.sees('KiB');
    await tab.click('Size');
    await tab.seesRows('Topics', columns(0), ['orders', 'notes']);
    await tab.audit();
  });

  test("lists each topic's kind and records, and looks up only the rows in view", async (t) => {
    const { admin } = client;
    // An open list would look the new topics up as they appear, before this test counts the requests.
    await tab.click('Groups', 'link');
    await tab.sees('No consumer groups yet');
    const many = Array.from({ length: 80 }, (_, index) => `many.${index + 10}`);
    const created = [...many, 'kinds.jobs', 'kinds.log', 'kinds.rows'];
    t.after(() => Promise.all(created.map((name) => admin.topics.delete(name))));
    await admin.queues.create('kinds.jobs');
    await admin.topics.create('kinds.log', { partitions: 3 });
    await admin.topics.create('kinds.rows', { config: { 'cleanup.policy': 'compact' } });
    await Promise.all(['a', 'b', 'c'].map((key) => producer.send('kinds.log', 'text', { key })));
    await producer.send('kinds.rows', 'text', { key: 'a' });
    await Promise.all(many.map((name) => admin.topics.create(name, { replicationFactor: 1 })));
    const described = new Set();
    const onRequest = (request) => {
      if (request.url().endsWith('/DescribeTopic')) described.add(/many\.\d+/.exec(request.postData())?.[0]);
    };
    tab.page.on('request', onRequest);
    await tab.go('topics');
    const expected = ['kinds.jobs Queue 0', 'kinds.log Topic 3', 'kinds.rows Table 1', 'many.10 Topic 0'];
    await tab.seesRows('Topics', (rows) => columns(0, 1, 4)(rows.slice(0, 4)), expected);
    tab.page.off('request', onRequest);
    assert.ok(described.has('many.10') && !described.has('many.89'), `looked up: [${[...described]}]`);
    await tab.audit();
  });

  test("shows a group's lag and members, and resets its offsets after a preview", async () => {
    const group = `${markup}/a?b#c%`;
    await client.admin.groups.reset(group, 200, { partitions: [{ topic: 'orders', partition: 0 }] });
    await tab.click('Groups', 'link');
    await tab.seesRows('Groups', columns(0, 1, 3, 6), [`${group} Empty 101 No members`]);
    assert.match((await tab.rows('Groups'))[0][4], /^[\d.]+ (s|min)$/);
    await tab.audit();
    await tab.click(group, 'link');
    await tab.click('Reset offsets');
    await tab.fill({ 'Reset to': ['An offset'], Offset: '250' });
    await tab.submit('Preview', 'skips 50 records and reads 0 records again');
    await tab.audit();
    assert.equal((await client.admin.groups.describe(group)).lags[0].committedOffset, 200n);
    await tab.click('Reset offsets');
    await tab.seesRows('Partitions', columns(0, 2, 3, 4), ['orders 250 301 51']);
    await tab.sees('No members');

    const consumer = client.consumer({ group, topic: 'orders', value: codec.string });
    const running = consumer.run({ eachRecord: () => undefined });
    await tab.seesRows('Members', columns(4), ['orders 0']);
    await tab.sees('Caught up');
    await tab.sees('Subscribes to orders');
    await tab.audit();
    await tab.submit('Delete', 'Stop its consumers first');
    await consumer.close();
    await running;
    await tab.page.getByText('Stop its consumers first').waitFor({ state: 'detached' });
    await tab.submit('Delete group', 'No consumer groups yet');
  });

  test('names the open transaction that hides records, and aborts it', async () => {
    await using transactional = client.transactionalProducer({ transactionalId: 'stuck' });
    const committing = transactional.transaction(async (transaction) => {
      await transaction.send('notes', 'never committed');
      await producer.send('notes', 'held back');
      for (const route of ['topics/notes/aggregate', 'topics/notes']) {
        await tab.go(route);
        await tab.sees('The open transaction of stuck hides up to 2 records in notes 0.');
      }
      await tab.audit();
      await tab.click('stuck', 'link');
      await tab.submit('Abort stuck', 'notes 0');
      await tab.audit();
      await tab.submit('Abort transaction', 'No transaction is open');
    });
    await assert.rejects(committing, { code: /FENCED|ABORTED/ });
  });

  test('the overview shows throughput, events and a reassignment', async () => {
    await tab.click('Overview', 'link');
    await tab.sees('No events yet');
    await client.admin.topics.create('moving', { assignments: [[1]] });
    await tab.sees('Topic moving was created');
    await tab.page.getByRole('figure', { name: 'Records per second' }).locator('canvas').waitFor();
    for (let batch = 0; batch < 4; batch++) await producer.send('moving', new Uint8Array(900_000));
    await client.admin.reassignments.start([{ topic: 'moving', partition: 0, replicas: [2] }], {
      bytesPerSecondMax: 1_024,
    });
    await tab.seesRows('Reassignments', columns(2), ['0 of 1']);
    await tab.audit();
  });

  test('the dark theme and the phone layout are accessible, and a missing resource is reported', async () => {
    await tab.page.setViewportSize(phone);
    await tab.click('Use the dark theme');
    await tab.audit();
    for (const [route, text] of [
      ['topics/notes', 'three'],
      ['access/check', 'This cluster is open'],
      ['topics/absent', 'Not found'],
    ]) {
      await tab.go(route);
      await tab.sees(text);
      await tab.audit();
    }
  });

  test('the overview names a lost broker', async () => {
    await tab.go('overview');
    await client.admin.topics.create('spread', { partitions: 2, replicationFactor: 1 });
    await fleet.processes.kill('broker', 2, 'SIGKILL');
    await tab.sees('Broker 2 is fenced.');
    await tab.seesRows('Brokers', columns(0, 3), ['1 Active', '2 Fenced']);
    const { underReplicatedPartitionCount, partitionCount } = await client.admin.describeCluster();
    await tab.sees(`${underReplicatedPartitionCount} of ${partitionCount}, including internal topics`);
  });

  test('a topic that has a partition without a leader is listed without its records', async () => {
    await tab.go('topics');
    const spread = (rows) => columns(0, 1, 4)(rows.filter(([name]) => name === 'spread'));
    await tab.seesRows('Topics', spread, ['spread Topic –']);
    await tab.page.getByTitle('A partition has no leader.').first().waitFor({ state: 'attached' });
  });

  for (const service of ['gateway', 'controller']) {
    test(`the overview does not keep a stale health status when the only ${service} stops`, async () => {
      await tab.go('overview');
      await tab.seesRows('Brokers', columns(0, 3), ['1 Active', '2 Fenced']);
      await fleet.processes.kill(service, 1, 'SIGKILL');
      await tab.sees(service === 'gateway' ? 'its health is unknown' : 'NO_CONTROLLER_LEADER');
      await tab.seesRows('Brokers', columns(0, 3), ['1 Unknown', '2 Unknown']);
      if (service === 'gateway') await fleet.processes.restart(service, 1);
    });
  }
});
