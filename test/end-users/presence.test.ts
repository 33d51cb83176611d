/** Presence that gateways keep for both clients, on a secured cluster. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { codec, connect } from '@fleetmq/client/page';
import { connect as connectFull } from '@fleetmq/client/web';
import { subjectHeader } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { startSecondGateway } from '../query/testing/query-calls.ts';

const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
const topics = { presence: { partitions: 2 }, members: { config: { 'cleanup.policy': 'compact' } } };
const fleet = opened.use(await startFleet({ secure: true, brokers: 1, controllers: 1, topics }));
setDefaultCACertificates([fleet.security.ca]);
const { client: backend } = fleet;
const members = await backend.table('members', { value: codec.json() });

async function pageOf(
  subject,
  room,
  { operation = 'ALL', onCall = () => undefined, isFull = false, renews = false, keys = { keysFrom: 'members' } } = {},
) {
  await members.set(`${subject}/${room}`, {});
  const scope = [{ operation, resourceType: 'key', resourceName: 'presence', ...keys }];
  const create = async () => (await backend.createToken({ subject, scope })).token;
  const first = await create();
  const auth = { token: renews ? create : () => first };
  const observed = (url, init) => {
    onCall(url);
    return fetch(url, init);
  };
  const page = opened.use(await (isFull ? connectFull : connect)({ url: fleet.url, auth, fetch: observed }));
  const presence = page.presence('presence', room);
  return { page, presence, leave: presence.subscribe(() => undefined) };
}

/** `advanceMs` moves the cluster's clock while it waits. */
function lists(presence, expected, advanceMs = 0) {
  const listed = () => presence.snapshot().members.map(({ subject, state }) => `${subject} ${state}`);
  return waitFor(
    () => `${expected} in ${listed()}, ${presence.snapshot().error}`,
    () => {
      fleet.clock.advance(advanceMs);
      return presence.snapshot().status === 'ready' && isDeepStrictEqual(listed(), expected);
    },
  );
}

async function heartbeatsOf(room) {
  const { records } = await backend.history({ topic: 'presence', onlyKeys: [room], limit: 1_000, value: codec.json() });
  return records;
}

/** Lets the gateways write one round of heartbeats, of which the room gets `count`. */
async function nextRound(room, count) {
  const before = (await heartbeatsOf(room)).length;
  fleet.clock.advance(21_000);
  return await waitFor('the heartbeats', async () => {
    const added = (await heartbeatsOf(room)).slice(before);
    return added.length >= count && added;
  });
}

test("pages and the full client see each other, and a page's subject cannot be forged", async () => {
  const ann = await pageOf('ann', 'mixed');
  await using bot = backend.presence('presence', 'mixed', { subject: 'bot' });
  await using forged = ann.page.presence('presence', 'mixed', { subject: 'bob' });
  bot.set('idle');
  forged.set({ toJSON: () => 'reading' });
  for (const presence of [bot, ann.presence]) await lists(presence, ['ann reading', 'bot idle']);
  ann.presence.set('typing', { forMs: 3_000 });
  for (const presence of [bot, ann.presence]) await lists(presence, ['ann typing', 'bot idle']);
  await lists(ann.presence, ['ann reading', 'bot idle'], 20);
  await bot.close();
  await lists(ann.presence, ['ann reading'], 20);
});

test("a pause of the gateway does not count toward a tab's presence", async () => {
  const ann = await pageOf('ann', 'paused');
  const value = JSON.stringify({ tab: 'silent', sequence: 1, ttlMs: 50_000, ageMs: 0, state: 'here' });
  await backend.producer().send({ topic: 'presence', key: 'paused', value, headers: { [subjectHeader]: 'bob' } });
  ann.presence.set('here');
  await lists(ann.presence, ['ann here', 'bob here']);
  const runningMs = fleet.clock.runningMs.bind(fleet.clock);
  const skippedMs = fleet.clock.skippedMs.bind(fleet.clock);
  // The pause stays in the clock, because time that has been left out never returns.
  Object.assign(fleet.clock, { runningMs: () => runningMs() - 60_000, skippedMs: () => skippedMs() - 60_000 });
  fleet.clock.advance(60_000);
  ann.presence.set('back');
  await lists(ann.presence, ['ann back', 'bob here']);
  for (let round = 0; round < 3; round++) await nextRound('paused', 1);
  await lists(ann.presence, ['ann back']);
  ann.leave();
});

test('one write renews all tabs of a gateway with their latest states, and sends their watchers nothing', async () => {
  const calls = [];
  const onCall = (url) => calls.push(url);
  // Each jump of the clock would make a membership stale.
  const options = { onCall, keys: { key: 'idle' } };
  const pages = await Promise.all(['a', 'b', 'c'].map((subject) => pageOf(subject, 'idle', options)));
  const [{ presence }] = pages;
  for (const page of pages) page.presence.set('first');
  await lists(presence, ['a first', 'b first', 'c first']);
  presence.set('second');
  await lists(presence, ['a second', 'b first', 'c first']);
  const [snapshot, callCount] = [presence.snapshot(), calls.length];
  for (let round = 0; round < 4; round++) {
    const records = await nextRound('idle', 3);
    assert.equal(new Set(records.map(({ timestampMs }) => timestampMs)).size, 1);
    assert.deepEqual(records.map(({ subject, value }) => `${subject} ${value.state}`).sort(), [
      'a second',
      'b first',
      'c first',
    ]);
  }
  assert.deepEqual([presence.snapshot() === snapshot, calls.slice(callCount)], [true, []]);
  await lists((await pageOf('late', 'idle')).presence, ['a second', 'b first', 'c first']);
});

test('a user stays through a reload, and leaves after the grace period', async () => {
  const watcher = await pageOf('watcher', 'reloads');
  const before = await pageOf('ann', 'reloads');
  before.presence.set('here');
  await lists(watcher.presence, ['ann here']);
  const counts = new Set();
  const unsubscribe = watcher.presence.subscribe((snapshot) => counts.add(snapshot.members.length));
  await before.page.close();
  const reloaded = await pageOf('ann', 'reloads');
  reloaded.presence.set('back');
  await lists(watcher.presence, ['ann back']);
  const leaves = async () => (await heartbeatsOf('reloads')).filter(({ value }) => value.ttlMs === 0).length;
  await waitFor('the old tab to leave', () => {
    fleet.clock.advance(500);
    return leaves();
  });
  assert.deepEqual([...counts], [1]);
  unsubscribe();
  reloaded.leave();
  await lists(watcher.presence, [], 20);
  assert.equal(await leaves(), 2);
});

test('a tab moves between gateways without leaving, and changes its state through either', async () => {
  await using cluster = await startFleet({ controllers: 1, brokers: 1, topics: { presence: {} } });
  await using second = await startSecondGateway(cluster);
  const urls = [cluster.url, second.url];
  let gateway = 0;
  const route = (url) => urls[url.endsWith('/SetPresence') ? 1 - gateway : gateway];
  await using page = await connect({
    url: urls[0],
    fetch: (url, init) => fetch(url.replace(urls[0], route(url)), init),
  });
  await using other = await connect({ url: urls[0] });
  const [ann, marker] = ['ann', 'marker'].map((subject) => page.presence('presence', 'moves', { subject }));
  const watcher = other.presence('presence', 'moves');
  watcher.subscribe(() => undefined);
  for (const presence of [ann, marker]) presence.set(1);
  await lists(watcher, ['ann 1', 'marker 1']);
  ann.set(2);
  await lists(watcher, ['ann 2', 'marker 1']);
  const seen = new Set();
  watcher.subscribe(({ members }) => seen.add(members.find(({ subject }) => subject === 'ann')?.state));
  // Its update misses the Watch, so this replaces the stream, and the first gateway's grace period ends for both tabs at once.
  gateway = 1;
  await marker.close();
  await lists(watcher, ['ann 2']);
  ann.set(3);
  await lists(watcher, ['ann 3']);
  assert.deepEqual([...seen], [2, 3]);
});

test('a reader cannot enter, and a removed or revoked user loses the list and leaves it', async () => {
  const reader = await pageOf('reader', 'guarded', { operation: 'READ' });
  const [removed, banned, stays] = await Promise.all(
    ['removed', 'banned', 'stays'].map((name) => pageOf(name, 'guarded')),
  );
  for (const { presence } of [reader, removed, banned, stays]) presence.set(1);
  await lists(stays.presence, ['banned 1', 'removed 1', 'stays 1']);
  await waitFor(
    'the refusal',
    () => reader.presence.snapshot().error?.code === 'UNAUTHORIZED' && reader.presence.snapshot().members.length === 3,
  );
  await members.delete('removed/guarded');
  await backend.revokeTokens({ subject: 'banned' });
  await waitFor(
    'the denial',
    () =>
      removed.presence.snapshot().error?.code === 'UNAUTHORIZED' && removed.presence.snapshot().members.length === 0,
  );
  await waitFor('the revocation', () => banned.page.connectionState === 'reconnecting');
  await lists(stays.presence, ['stays 1'], 20);
});

test('a removed or revoked user of the full client leaves, unless it gets a new token', async () => {
  const { presence: watcher } = await pageOf('watcher', 'full');
  for (const name of ['kicked', 'loggedOut', 'renewed'])
    (await pageOf(name, 'full', { isFull: true, renews: name === 'renewed' })).presence.set(1);
  await lists(watcher, ['kicked 1', 'loggedOut 1', 'renewed 1']);
  await backend.revokeTokens({ subject: 'renewed' });
  await members.delete('kicked/full');
  await backend.revokeTokens({ subject: 'loggedOut' });
  await lists(watcher, ['renewed 1'], 100);
});
