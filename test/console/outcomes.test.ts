/** What the console does and reports when the network fails, or the cluster changes while a dialog is open. */
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { type Client, NonRetriableError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab, columns } from './testing/console-tab.ts';

describe('the outcomes of changes in the console', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  let fleet: Fleet;
  let client: Client;
  let tab: ConsoleTab;
  const read = (topic) => client.query({ topic }).toArray();
  const openTopic = async (topic) => {
    await client.admin.topics.create(topic, { partitions: 1 });
    await tab.go(`topics/${topic}`);
    await tab.sees('No records yet');
  };
  /** Lets the next call of a method take effect, and drops its response. */
  const loseResponse = (method) =>
    tab.page.route(`**/${method}`, (route) => route.fetch().then(() => route.abort()), { times: 1 });
  /** Holds the calls of a method until the returned function is called. */
  const hold = async (method) => {
    const { promise, resolve } = Promise.withResolvers();
    await tab.page.route(method, (route) => promise.then(() => route.continue()));
    return resolve;
  };

  before(async () => {
    fleet = stack.use(await startFleet({ controllers: 1, brokers: 1 }));
    ({ client } = fleet);
    tab = await ConsoleTab.open(stack.use(await launchChromium()), fleet.url);
  });
  afterEach(async () => {
    await tab.page.unrouteAll({ behavior: 'ignoreErrors' });
    await tab.page.goto('about:blank');
  });
  after(() => stack.disposeAsync());

  test('a reset includes the partitions in which the group has not committed', async () => {
    await client.admin.topics.create('orders', { partitions: 3 });
    const atMs = Date.UTC(2025, 0, 1);
    const record = (partition, timestamp) => ({ topic: 'orders', value: 'v', partition, timestamp });
    await client.producer().send([0, 1, 2].map((partition) => record(partition, atMs - 1)));
    await client.producer().send([0, 0, 0, 1, 1, 2, 2].map((partition) => record(partition, atMs)));
    await client.admin.groups.reset('billing', 'latest', { partitions: [{ topic: 'orders', partition: 0 }] });
    await tab.go('groups/billing');
    await tab.click('Reset offsets');
    await tab.fill({ 'Reset to': ['A time'], 'Local time': '2025-01-01T00:00' });
    await tab.submit('Preview', 'reads 3 records again, and also reads 4 records in 2 partitions');
    await tab.seesRows('Preview', columns(0, 1, 2), ['orders/0 4 1', 'orders/1 None 1', 'orders/2 None 1']);
    await tab.submit('Reset offsets', 'Reset the offsets of 3 partitions.');
    assert.equal((await client.admin.groups.describe('billing')).group.lag, 7n);
  });

  test('the live tail catches up on more records than it shows in a second', async () => {
    await client.admin.topics.create('ticks', { partitions: 1 });
    await tab.go('topics/ticks?from=live');
    await tab.sees('Waiting for new records');
    await tab.submit('Pause', 'Paused');
    await waitFor('the stream to close', () => tab.streams.size === 0);
    const pausedAtMs = Date.now();
    await client.producer().send(Array.from({ length: 1_500 }, (_, n) => ({ topic: 'ticks', value: `${n}` })));
    await waitFor('the records to be within the rate of the tail', () => Date.now() - pausedAtMs > 3_000);
    await tab.submit('Resume', /^Live · 1,500 records, newest 1,000 kept$/);
    await tab.seesRows('Records', (rows) => rows[0]?.[4], '1499');
  });

  test('a new import that was interrupted resumes, even after a reload', async () => {
    const rows = 4_000;
    const file = Array.from({ length: rows }, (_, n) => `{"n":${n},"text":"${'x'.repeat(400)}"}\n`).join('');
    await openTopic('imported');
    let chunks = 0;
    await tab.page.route('**/LoadChunk', (route) => (++chunks <= 2 ? route.continue() : route.abort()));
    await tab.click('Import');
    await tab.chooseFile('rows.ndjson', file);
    await tab.click('Start a new import instead of resuming', 'checkbox');
    await tab.click('Import');
    await waitFor('a chunk to be lost', () => chunks > 2);
    assert.equal(await tab.field('Start a new import instead of resuming').isChecked(), false);
    await tab.submit('Cancel', /The import stopped with at least [1-9][\d,]* records stored/);
    await tab.page.unrouteAll();
    await tab.page.reload();
    await tab.click('Import');
    await tab.chooseFile('rows.ndjson', file);
    await tab.submit('Import', 'An earlier import of this file stored');
    assert.equal((await client.admin.listOffsets('imported', 'latest'))[0].offset, rows);
  });

  test('a change that ends after Cancel shows its outcome, and leaves the next dialog alone', async () => {
    await openTopic('notes');
    const release = await hold(/ProducerService\//);
    await tab.click('Produce');
    await tab.fill({ Value: 'first' });
    await tab.click('Send');
    await tab.submit('Cancel', 'may still take effect');
    await tab.click('Produce');
    await tab.fill({ Value: 'a draft' });
    release();
    await tab.sees('Produce a record: Stored in notes at offset 0');
    assert.equal(await tab.field('Value').inputValue(), 'a draft');
    await tab.click('Cancel');
    await tab.audit();
    assert.equal((await read('notes')).length, 1);
  });

  test('a change that fails after Cancel shows its error, and one that succeeds does not leave the screen', async () => {
    await client.admin.topics.create('taken');
    await tab.go('topics');
    const release = await hold(/CreateTopic$/);
    for (const name of ['taken', 'late']) {
      await tab.click('Create topic');
      await tab.fill({ Name: name });
      await tab.click('Create');
      await tab.click('Cancel');
    }
    release();
    await tab.sees(/Create a topic: .*taken.* exists/);
    await tab.sees('Create a topic: Created topic late.');
    assert.match(tab.page.url(), /#\/topics$/);
  });

  test("an abort does not reach the producer's next transaction", async () => {
    await client.admin.topics.create('payments', { partitions: 1 });
    await using producer = client.transactionalProducer({ transactionalId: 'payer' });
    await producer.transaction(async (transaction) => {
      await transaction.send('payments', 'first');
      await tab.go('transactions');
      await tab.submit('Abort payer', 'payments 0');
    });
    await producer.transaction(async (transaction) => {
      await transaction.send('payments', 'second');
      await tab.sees('This transaction has ended in the meantime.');
      await tab.submit('Abort transaction', 'had already ended, so nothing was aborted');
    });
    assert.equal((await read('payments')).length, 2);
  });

  test('an abort whose response is lost is reported as done', async () => {
    await client.admin.topics.create('refunds', { partitions: 1 });
    await using producer = client.transactionalProducer({ transactionalId: 'refunder' });
    const committing = producer.transaction(async (transaction) => {
      await transaction.send('refunds', 'stuck');
      await tab.go('transactions');
      await loseResponse('ForceAbortTransaction');
      await tab.click('Abort refunder');
      await tab.submit('Abort transaction', 'Aborted the transaction of refunder.');
    });
    await assert.rejects(committing, { code: /FENCED|ABORTED/ });
  });

  test('a retry or discard whose response is lost is reported as done', async () => {
    await client.admin.queues.create('emails');
    const emails = client.queue('emails');
    await emails.addMany(['a', 'b', 'c'].map((value) => ({ value })));
    const worker = emails.work(() => Promise.reject(new NonRetriableError('refused')), { onError: () => undefined });
    await waitFor('dead jobs', async () => (await client.admin.queues.describe('emails')).dead === 3);
    await worker.close();

    await tab.go('queues/emails?job=0:0');
    await loseResponse('RetryJobs');
    await tab.click('Retry now');
    await tab.submit('Retry', 'Retried 1 job.');
    await tab.go('queues/emails?job=0:1');
    await loseResponse('DiscardJobs');
    await tab.click('Discard');
    await tab.submit('Discard', 'Discarded 1 job.');
    await loseResponse('RetryJobs');
    await tab.click('Retry all dead');
    await tab.submit('Retry', 'Retried all dead jobs.');
    const { waiting, dead } = await client.admin.queues.describe('emails');
    assert.deepEqual([waiting, dead], [2, 0]);
  });

  test('a change that never gets a response is not reported as if nothing had happened', async () => {
    await tab.go('topics');
    await tab.page.route('**/CreateTopic', (route) => route.fetch().then(() => route.abort()));
    await tab.click('Create topic');
    await tab.fill({ Name: 'unconfirmed' });
    await tab.submit('Create', 'may have carried out the request');
  });

  test('adding a job says whether its ID is a duplicate, and its position finds it', async () => {
    await client.admin.queues.create('hooks');
    await tab.go('queues/hooks');
    for (const outcome of [/^Added job 0:0\.$/, 'The job was dropped']) {
      await tab.click('Add job');
      await tab.fill({ Value: 'v', 'Job ID': 'once' });
      await tab.submit('Add', outcome);
    }
    await tab.click('Cancel');
    await tab.click('Find job');
    await tab.fill({ Job: '0:0' });
    await tab.submit('Find', /^Job 0:0$/);
  });
});
