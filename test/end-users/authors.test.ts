/** Another user logs in from a second tab, so this tab's token function starts to return that user's tokens. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

const topics = {
  messages: {},
  ledger: { partitions: 1 },
  rows: { config: { 'cleanup.policy': 'compact' } },
};
const fleet = await startFleet({ secure: true, brokers: 1, controllers: 1, topics });
after(() => fleet[Symbol.asyncDispose]());
const { client: backend } = fleet;
await backend.admin.queues.create('jobs');
const names = ['messages', 'ledger', 'rows', 'jobs'];
const scope = names.map((resourceName) => ({
  operation: 'ALL',
  resourceType: 'key',
  resourceName,
  key: 'room',
}));
const otherUser = { code: 'UNAUTHENTICATED', message: /another user than ann/ };

function openTab(cookie, auth = {}) {
  const token = async () => (await backend.createToken({ subject: await cookie(), scope })).token;
  return connect({ url: fleet.url, tls: { ca: fleet.security.ca }, auth: { token, ...auth } });
}

test('every kind of pending write fails, and so do later writes and reads', async () => {
  const login = Promise.withResolvers();
  let renewals = 0;
  await using page = await openTab(() => (renewals++ === 0 ? 'ann' : login.promise));
  const table = await page.table('rows', { onlyKeys: ['room'], value: codec.string });
  const producer = page.producer();
  const writeAll = (value) => [
    producer.send('messages', value, { key: 'room' }),
    page.append('ledger', 0, [{ key: 'room', value }], { expectedOffset: 0 }),
    table.set('room', value),
    page.queue('jobs', { value: codec.string }).add(value, { key: 'room' }),
  ];
  await backend.revokeTokens({ subject: 'ann' });
  await waitFor('the renewal', () => renewals > 1);
  const failures = writeAll('by ann').map((write) => assert.rejects(write, otherUser));
  await backend.whoAmI();
  failures.push(...writeAll('queued by ann').map((write) => assert.rejects(write, otherUser)));
  login.resolve('bob');
  await Promise.all(failures);
  await Promise.all(writeAll('later').map((write) => assert.rejects(write, otherUser)));
  await assert.rejects(page.history({ topic: 'messages', onlyKeys: ['room'] }), otherUser);
  const records = backend.consumer({ topics: names, from: 'earliest', until: 'end', value: codec.string });
  assert.deepEqual(await Array.fromAsync(records, ({ subject, value }) => `${subject} ${value}`), []);
});

test("a renewal reports the change, and onlySubject refuses another user's first token", async () => {
  let cookie = 'ann';
  await using page = await openTab(() => cookie);
  cookie = 'bob';
  await assert.rejects(page.renewToken(), otherUser);
  assert.equal((await page.whoAmI()).subject, 'ann');
  await assert.rejects(
    openTab(() => cookie, { onlySubject: 'ann' }),
    otherUser,
  );
});

test('onlySubject is refused with credentials that cannot change', async () => {
  for (const auth of [{ token: 'fixed' }, { username: 'ann', password: 'secret' }])
    await assert.rejects(
      connect({ url: fleet.url, auth: { ...auth, onlySubject: 'ann' } }),
      /without a token function/,
    );
});

test('a token without a subject ties the client to its principal', async () => {
  const tls = { ca: fleet.security.ca };
  await backend.admin.users.set('carol', 'a long password');
  await using carol = await connect({ url: fleet.url, tls, ping: false });
  const { token: ofCarol } = await carol.login({ username: 'carol', password: 'a long password' });
  const { token: ofBob } = await backend.createToken({ subject: 'bob', scope });
  const { token: ofBackend } = await backend.createToken({ scope });
  let cookie = ofBackend;
  await using page = await connect({ url: fleet.url, tls, auth: { token: () => cookie } });
  await page.renewToken();
  for (cookie of [ofCarol, ofBob]) await assert.rejects(page.renewToken(), /another user than User:/);
});
