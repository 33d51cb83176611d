/** Follows the guides to producing, consuming and tables. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { codec, connect, OffsetConflictError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { freePorts } from '../../../bench/targets/server-process.ts';
import { Guide, needsBash } from '../testing/guide.ts';
import { readPage } from '../testing/markdown.ts';

const names = ['payments', 'checked-payments', 'failed-payments', 'jobs'];
const topics = Object.fromEntries(names.map((name) => [name, { partitions: 1 }]));
const fleet = await startFleet({ controllers: 1, brokers: 1, topics });
after(() => fleet[Symbol.asyncDispose]());
const { client } = fleet;
const strings = { from: 'earliest', key: codec.string, value: codec.string };
const valuesOf = (consumer) => Array.fromAsync(consumer, ({ value }) => value);
const read = (topic, options = {}) => client.consumer({ topic, until: 'end', ...strings, ...options });

/** One of the page's complete programs, on whose effects a fragment builds. */
function programOf(page, text) {
  const programs = Array.from(readPage(page).matchAll(/```ts\n(.*?)```/gs), ([, source]) => source);
  return programs.find((source) => source.includes(text)).replace('http://127.0.0.1:7600', fleet.url);
}

test('producing', async () => {
  const [unusedPort] = await freePorts(1);
  const replace = { 'mq-1:7600': `127.0.0.1:${unusedPort}`, 'mq-2:7600': new URL(fleet.url).host };
  await using guide = new Guide('docs/using/producing.md', { replace });
  await guide.js('connect', { connect });
  await using failedOver = guide.value('client');
  const producer = failedOver.producer({ value: codec.json() });
  await producer.send('payments', { amount: 4 }, { key: 'alice', headers: { currency: 'EUR' } });

  const [record] = await Array.fromAsync(read('payments', { value: codec.json() }));
  await guide.js('...record', { producer, record });
  const [{ key, value, headers }] = await Array.fromAsync(read('checked-payments'));
  assert.deepEqual([key, value, headers], ['alice', '{"amount":4,"checked":true}', record.headers]);
  guide.end();
});

test('consuming', needsBash, async () => {
  await using guide = new Guide('docs/using/consuming.md');
  const jobs = Array.from({ length: 20 }, (_, index) => `job ${index}`);
  await client.producer().send(jobs.map((value) => ({ topic: 'jobs', key: value, value })));

  const charged = [];
  const failures = [];
  await guide.js('deadLetterTopic', {
    consumer: read('jobs', { group: 'chargers' }),
    charge: (_key, value) => charged.push(value === 'job 3' ? assert.fail('declined') : value),
    console: { error: (offset) => failures.push(offset) },
  });
  assert.equal(charged.length, 19);
  assert.deepEqual(failures, [3, 3, 3, 3, 3]);
  assert.deepEqual(await valuesOf(read('failed-payments')), ['job 3']);

  // SIGTERM arrives while a handler runs. The group then has exactly the other records left.
  const signals = new EventEmitter();
  const posted = [];
  await using server = createServer(async (request, response) => {
    signals.emit('SIGTERM');
    posted.push(await text(request));
    response.setHeader('connection', 'close').end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const consumer = client.consumer({ topic: 'jobs', group: 'callers', ...strings });
  await guide.js('SIGTERM', {
    client,
    consumer,
    process: signals,
    webhook: `http://127.0.0.1:${server.address().port}`,
  });
  await consumer.close();
  assert.deepEqual([posted, await valuesOf(read('jobs', { group: 'callers' }))], [jobs.slice(0, 1), jobs.slice(1)]);

  const [byTime, byOffset] = guide.take('assignment').trim().split('\n');
  for await (const { offset } of guide.value(byTime)) if (offset === 19) break;
  assert.deepEqual(await Array.fromAsync(guide.value(byOffset), ({ offset }) => offset), [17, 18, 19]);

  symlinkSync(process.execPath, join(guide.bin, 'node'));
  writeFileSync(join(guide.directory, 'worker.ts'), programOf('docs/using/consuming.md', "group: 'workers'"));
  assert.match(await guide.sh('worker.ts'), /alice: resize photo 17\n$/);
  guide.end();
});

// This test is last, because it advances the clock.
test('tables', needsBash, async () => {
  await using guide = new Guide('docs/using/tables.md', { env: { FLEETMQ_URL: fleet.url } });
  await guide.sh('topic create sessions');
  await using sessions = await client.table('sessions', { key: codec.string, value: codec.string });
  await sessions.set('ann', 'logged in');

  // The ledger has enough for two of three concurrent withdrawals.
  await guide.runJs(programOf('docs/using/tables.md', "'ledger'"));
  const withdraw = guide.take('insufficient funds');
  const scope = { client, codec, OffsetConflictError };
  const outcomes = await Promise.allSettled([1, 2, 3].map(() => guide.runJs(withdraw, scope)));
  assert.deepEqual(
    outcomes.flatMap(({ reason }) => reason?.message ?? []),
    ['insufficient funds'],
  );
  assert.deepEqual((await valuesOf(read('ledger'))).slice(2), ['-10', '-10']);

  assert.equal(sessions.size, 1);
  fleet.clock.advance(31 * 60_000);
  await waitFor('the session expires', () => sessions.size === 0);
  guide.end();
});
