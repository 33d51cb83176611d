/** The order of jobs through a whole cluster: senders on a slow network, promotion, and the setting `order`. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { codec, connect } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { ownKeys } from '../end-users/testing/pages.ts';
import { numbered } from './testing/start-queue.ts';

const settings = { broker: { 'queues.memory-bytes': '1MiB', 'groups.partitions': 1 } };
const fleet = await startFleet({ controllers: 1, brokers: 1, secure: true, settings });
after(() => fleet[Symbol.asyncDispose]());
setDefaultCACertificates([fleet.security.ca]);
const { client, clock, url } = fleet;
const { queues } = client.admin;
const json = { value: codec.json() };
const delayMs = 300_000;

async function create(name, options = {}) {
  await queues.create(name, options);
  return client.queue(name, json);
}

async function run(queue, count) {
  const values = [];
  await using _ = queue.work(({ value }) => void values.push(value));
  await waitFor(`${count} jobs`, () => values.length >= count);
  return values.slice(0, count);
}

async function restart() {
  await fleet.broker(1).kill();
  await fleet.broker(1).start();
}

async function pageOf(grant) {
  const { token } = await client.createToken(grant);
  return await connect({ url, auth: { token }, ping: false });
}

const ann = { subject: 'ann', scope: ownKeys('ann') };
const device = { scope: [{ operation: 'ALL', resourceType: 'topic', resourceName: '*' }] };

for (const [name, grant] of Object.entries({ 'end-user': ann, 'wrong-clock': device })) {
  test(`${name}: jobs for the same time keep their order, although each request is faster than the last`, async (t) => {
    const queue = await create(name);
    // The page's own clock stays behind.
    clock.advance(delayMs);
    await using page = await pageOf(grant);
    const at = new Date(Date.now() + delayMs);
    const { now } = Date;
    for (const [value, latencyMs] of [3_000, 2_000, 1_000, 0].entries()) {
      // The page computes its delay this long before the request arrives.
      const earlier = t.mock.method(Date, 'now', () => now() - latencyMs);
      const added = page.queue(name, json).add(value, { key: 'ann/1', at });
      earlier.mock.restore();
      await added;
    }
    assert.equal((await queues.describe(name)).delayed, 4);
    await restart();
    clock.advance(2 * delayMs);
    assert.deepEqual(await run(queue, 4), [0, 1, 2, 3]);
  });
}

test("an end user's past time passes no other job", async () => {
  const queue = await create('fair');
  await queue.add('other key', { key: 'bob/1', at: new Date(2_000) });
  await queue.add('same key', { key: 'ann/1', at: new Date(3_000) });
  await using page = await pageOf(ann);
  await page.queue('fair', json).add('backdated', { key: 'ann/1', at: new Date(1_000) });
  await queues.describe('fair');
  assert.deepEqual(await run(queue, 3), ['other key', 'same key', 'backdated']);
});

test('a retried delayed job starts before a backlog that has not been read', async () => {
  const queue = await create('backlog');
  await queue.addMany(numbered(500));
  const reminder = await queue.add('now', { delayMs });
  await queue.addMany(numbered(5_000).map(() => ({ value: 'x'.repeat(500) })));
  assert.equal((await queues.retry('backlog', [reminder])).count, 1);
  assert.ok((await queues.describe('backlog')).unread > 0);
  await restart();
  assert.deepEqual(await run(queue, 3), ['now', 0, 1]);
});

test('in the order of adding, parked jobs start by offset', async () => {
  const queue = await create('added', { order: 'added' });
  const jobs = numbered(3_000).map(({ value }) => ({ value, key: 'k', delayMs: delayMs + 100 * (3_000 - value) }));
  await queue.addMany(jobs);
  await waitFor('the jobs to be read', async () => (await queues.describe('added')).delayed === jobs.length);
  await restart();
  clock.advance(3 * delayMs);
  assert.deepEqual(
    await run(queue, 150),
    numbered(150).map(({ value }) => value),
  );

  assert.equal((await queues.describe('added')).settings.order, 'added');
  await queues.configure('added', { order: 'due' });
  assert.equal('order' in (await queues.describe('added')).settings, false);
  await assert.rejects(queues.configure('added', { config: { 'queue.order': 'fifo' } }), /due.*added/);
});
