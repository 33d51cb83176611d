/** Erasing many users at once: the file of subjects, the audit lines, and what a month of daily erasures costs in the store. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { objectsOf, startBackedUp, storeDirectory } from '../backup/cluster.ts';

const dayMs = 86_400_000;
const messages = { partitions: 1, config: { erasable: 'true', 'retention.ms': '-1' } };
const messageOf = (user) => ({
  topic: 'messages',
  key: 'lobby',
  value: `text of ${user}.`.padEnd(100),
  headers: { 'fleetmq-subject': user },
});

test('a file of subjects is read as people save it, and each erasure is audited without its content', async () => {
  using store = storeDirectory();
  const lines = [];
  const note = (fields, message) => void (message === 'data erased' && lines.push(fields));
  const logger = { debug: note, info: note, warn: note, error: note, child: () => logger };
  await using fleet = await startBackedUp(store.path, { topics: { messages }, logger });
  const { admin } = fleet.client;
  const commands = commandsFor(fleet.url);
  await fleet.client.producer().send(['ann', 'bob', 'zoë', 'user-1500'].map(messageOf));
  const path = join(store.path, 'subjects.txt');
  const erase = (content, ...flags) => {
    writeFileSync(path, content);
    return ['erase', 'messages', '--subjects-file', path, '-o', 'json', ...flags];
  };
  const count = async (...args) => JSON.parse(await commands.succeed(erase(...args))).topics[0].count;
  for (const content of [
    'ann\nzoë',
    '\ufeffann\r\n\r\n zoë \r\n',
    'ann\rzoë\r',
    Buffer.from('\ufeffann\r\nzoë', 'utf16le'),
  ])
    assert.equal(await count(content, '--dry-run'), 2);
  for (const content of ['', '"ann"', 'ann,2027-01-01', 'ann\tbob', Buffer.from('zoë', 'latin1')])
    assert.equal((await commands.execute(erase(content, '--yes'))).code, 2, String(content));
  assert.deepEqual(lines, []);

  const many = Array.from({ length: 1_501 }, (_, index) => `user-${index}`).join('\n');
  assert.equal(await count(`ann\n${many}`, '--yes'), 2);
  assert.equal(await count(`ann\n${many}`, '--status'), 0);
  await admin.erase('messages', { key: 'lobby', partition: 0, offset: 1 });
  await admin.queues.create('mail');
  await admin.erase('mail', { anyOf: [{ subject: 'ann' }, { key: 'lobby' }] });
  assert.deepEqual(
    lines.map(({ topic, count, offset, erasedSubjects, keyCount }) => [
      topic,
      count ?? `@${offset}`,
      erasedSubjects[0],
      keyCount,
    ]),
    [
      ['messages', 1, 'ann', 0],
      ['messages', 1, 'user-999', 0],
      ['messages', '@1', undefined, 1],
      ['mail', 0, 'ann', 1],
    ],
  );
  assert.doesNotMatch(JSON.stringify(lines), /lobby|text of/);
});

/** Erases users daily for a month, with a deadline of 20 days. Returns the store's size on each day, in copies of the topic. */
async function storeSizesOfMonth(t, firstRewriteDay) {
  const messageCount = Number(process.env.FLEET_TEST_MESSAGES ?? 10_000);
  const usersPerDay = messageCount / 10_000;
  using store = storeDirectory();
  const broker = {
    'backup.erasure-deadline-ms': '20d',
    'broker.compaction-check-ms': 100,
    'broker.compaction-bytes-per-second': '1 GiB',
  };
  await using fleet = await startBackedUp(store.path, { topics: { messages }, broker });
  // Rewrite periods are counted from 1970, so without this step the sizes would depend on today's date.
  const periodMs = 11.75 * dayMs;
  fleet.clock.advance(periodMs - (Math.floor(fleet.clock.wallMs() + firstRewriteDay * dayMs) % periodMs));
  const { admin } = fleet.client;
  const producer = fleet.client.producer({ compression: 'none' });
  for (let first = 0; first < messageCount; first += 1_000)
    await producer.send(
      Array.from({ length: 1_000 }, (_, index) => messageOf(`user-${(first + index) % (messageCount / 10)}`)),
    );
  const [{ sizeBytes }] = await admin.listOffsets('messages', 'latest', { sizes: true });
  const sizeOf = (name) => statSync(join(store.path, name), { throwIfNoEntry: false })?.size ?? 0;
  const erasures = [];
  const ratios = [];
  const isConfirmed = async ({ erasedAtMs }, kind) =>
    (await admin.erasureStatus('messages', { erasedAtMs })).holders.every((holder) => holder.kind !== kind);
  for (let day = 0; day < 31; day++) {
    const anyOf = Array.from({ length: usersPerDay }, (_, index) => ({ subject: `user-${day * usersPerDay + index}` }));
    const erasure = await admin.erase('messages', { anyOf });
    assert.ok(erasure.goneByMs <= erasure.erasedAtMs + 20 * dayMs);
    erasures.push(erasure);
    for (let quarter = 0; quarter < 4; quarter++) {
      fleet.clock.advance(dayMs / 4);
      for (let round = 0; round < 3; round++) await admin.backup.sync();
    }
    await waitFor('the disks', () => isConfirmed(erasure, 'disk'));
    ratios.push(readdirSync(store.path, { recursive: true }).reduce((sum, name) => sum + sizeOf(name), 0) / sizeBytes);
    if (day < 19) continue;
    await waitFor('the backup', () => isConfirmed(erasures[day - 19], 'backup'));
    const text = `text of user-${(day - 19) * usersPerDay}.`;
    assert.deepEqual(
      objectsOf(store.path, 'chunks').filter((path) => readFileSync(path).includes(text)),
      [],
    );
  }
  t.diagnostic(`the store on each day, in copies of the topic: ${ratios.map((each) => each.toFixed(2)).join(' ')}`);
  return ratios;
}

/** Indexes and markers add a few percent to the copies. */
function assertAtMost(copies, ratios) {
  assert.ok(Math.max(...ratios) < copies + 0.1, `expected at most ${copies} copies: ${ratios}`);
}

test('with a deadline of 20 days, a month of daily erasures keeps the store within two copies of the topic', async (t) => {
  assertAtMost(2, await storeSizesOfMonth(t, 9.5));
});

test('a rewrite in the week after the writes adds a third copy only until the tails with those writes expire', async (t) => {
  const ratios = await storeSizesOfMonth(t, 3.5);
  assertAtMost(3, ratios.slice(0, 7));
  assertAtMost(2, ratios.slice(7));
});
