/** Every kind of call succeeds at once when the token function has begun to return a wider token. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { startFleet } from '@fleetmq/testkit';

const topics = { lobby: {}, room: { partitions: 1, config: { 'cleanup.policy': 'compact' } } };
const fleet = await startFleet({ secure: true, controllers: 1, brokers: 1, topics });
after(() => fleet[Symbol.asyncDispose]());
await fleet.client.admin.queues.create('room-jobs');
await fleet.client.producer().send('room', 'welcome', { key: 'k' });

const grant = (operation, resourceName, more) => ({
  operation,
  resourceType: 'topic',
  resourceName,
  prefixed: true,
  ...more,
});
const allOf = (name) => [grant('READ', name), grant('WRITE', name)];
const read = async (page, options) => {
  const records = await Array.fromAsync(page.consumer({ from: 'earliest', until: 'end', ...options }));
  assert.ok(records.some(({ topic }) => topic === 'room'));
};
const sendBoth = async (page, value) => {
  const records = ['lobby', 'room', 'room'].map((topic) => ({ topic, key: 'k', value }));
  const [, first, second] = await page.producer({ compression: 'none' }).send(records);
  assert.equal(second.offset, first.offset + 1);
};
const calls = {
  consumer: (page) => read(page, { topic: 'room' }),
  'small send': (page) => sendBoth(page, 'v'),
  'large send': (page) => sendBoth(page, 'v'.repeat(20_000)),
  'consumer of two topics': (page) => read(page, { topics: ['lobby', 'room'] }),
  group: (page) => read(page, { topic: 'room', until: { count: 1 }, group: `g${groups++}` }),
  onlyKeys: (page) => read(page, { topic: 'room', onlyKeys: ['k'] }),
  table: async (page) => (await page.table('room', { value: codec.string })).set('k', 'v'),
  async append(page) {
    const [{ offset }] = await fleet.client.admin.listOffsets('room', 'latest');
    await page.append('room', 0, [{ key: 'k', value: 'v' }], { expectedOffset: offset });
  },
  'adding a job': (page) => page.queue('room-jobs').add('job'),
  'finding a job': (page) => page.queue('room-jobs').job('id'),
  worker: (page) =>
    new Promise((resolve, reject) => {
      page
        .queue('room-jobs')
        .work(resolve, { onError: () => undefined })
        .done.catch(reject);
      fleet.client.queue('room-jobs').add('job').catch(reject);
    }),
  query: (page) => page.query({ topic: 'room' }).toArray(),
  events: (page) => page.events({ topic: 'room' })[Symbol.asyncIterator]().next(),
  load: (page) => page.load('room-jobs', new Blob(['{"a":1}']), { format: 'ndjson' }),
};
let groups = 0;

async function check(call, narrow, wide) {
  let [scope, asked] = [narrow, 0];
  const token = async () => {
    asked++;
    return (await fleet.client.createToken({ scope })).token;
  };
  await using page = await connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth: { token } });
  await assert.rejects(call(page), { code: 'UNAUTHORIZED' });
  assert.equal(asked, 2);
  scope = [...narrow, ...wide];
  await call(page);
  assert.equal(asked, 3);
}

for (const [name, call] of Object.entries(calls)) {
  test(name, async () => {
    const narrow = [...allOf('lobby'), grant('READ', 'g', { resourceType: 'group' })];
    await check(call, narrow, allOf('room'));
    // The metadata is visible, so the call itself is denied.
    await check(call, [...narrow, grant('DESCRIBE', 'room')], allOf('room'));
  });
}

test('another key', () => {
  const keyGrant = (key) => [grant('READ', 'room', { resourceType: 'key', key })];
  return check(calls.onlyKeys, keyGrant('other'), keyGrant('k'));
});
