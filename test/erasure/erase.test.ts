/** Erasing through a whole cluster: what `admin.erase` chooses, what readers are told, and what stays on the disks. */
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { Kafka } from 'kafkajs';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';

const folder = mkdtempSync(join(tmpdir(), 'fleetmq-erase-'));
const fleet = await startFleet({
  controllers: 1,
  storage: { folder },
  settings: { broker: { 'broker.compaction-check-ms': 100 } },
});
after(async () => {
  await fleet[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});
const { client } = fleet;
const { admin } = client;
const producer = client.producer();
const strings = { key: codec.string, value: codec.string };
const commands = commandsFor(fleet.url);
const by = (subject) => ({ headers: { 'fleetmq-subject': subject } });
const slowly = { 'max.compaction.lag.ms': '1h' };

/** Resolves once the logs themselves have lost the erased records. */
async function rewrite(topic) {
  await admin.topics.configure(topic, { config: { 'max.compaction.lag.ms': 1 } });
  const { erasedAtMs } = await admin.erasureStatus(topic);
  await waitFor('the rewrite', async () =>
    (await admin.erasureStatus(topic, { erasedAtMs })).holders.every(({ kind }) => kind !== 'disk'),
  );
}

function create(topic, partitions = 1, config = {}) {
  return admin.topics.create(topic, { partitions, config: { erasable: true, 'max.compaction.lag.ms': 1, ...config } });
}

async function valuesOf(topic, options = {}) {
  const consumer = client.consumer({ topic, from: 'earliest', until: 'end', ...strings, ...options });
  return (await Array.fromAsync(consumer, ({ value }) => value)).sort();
}

const untilValues = (topic, expected, options = {}) =>
  waitFor(`${topic} to have ${expected}`, async () => String(await valuesOf(topic, options)) === String(expected));

function filesWith(text) {
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  const paths = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name));
  return paths.filter((path) => {
    try {
      return readFileSync(path).includes(text);
    } catch (error) {
      if (error.code === 'ENOENT') return true;
      throw error;
    }
  });
}

test('an erased record leaves every file of every replica, and other readers pass its marker', async () => {
  await create('chat');
  for (const value of ['first', 'top-secret', 'third']) await producer.send('chat', value, { key: 'room' });
  assert.ok(filesWith('top-secret').length >= 3);
  await admin.erase('chat', { key: 'room', offset: 1 });
  await waitFor('the bytes to be gone', () => filesWith('top-secret').length === 0);
  await admin.erase('chat', { key: 'room', offset: 1 });
  await producer.send('chat', 'fourth', { key: 'room' });
  assert.deepEqual(await valuesOf('chat'), ['first', 'fourth', 'third']);
  const queried = await client.query({ topic: 'chat', value: codec.string }).toArray();
  assert.deepEqual(
    queried.map(({ value }) => value),
    ['first', 'third', 'fourth'],
  );
  const pulled = [];
  for (let position = { start: 'START_EARLIEST' }; pulled.length < 3;) {
    const response = await fetch(`${fleet.url}/fleetmq.v1.MessageService/Pull`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ topic: 'chat', asText: true, ...position }),
    });
    assert.equal(response.status, 200);
    const { messages = [], cursor } = await response.json();
    pulled.push(...messages.map(({ text }) => text));
    position = { cursor };
  }
  assert.deepEqual(pulled, ['first', 'third', 'fourth']);

  const offsets = [];
  const kafka = new Kafka({ brokers: fleet.kafkaBrokers, logLevel: 0 }).consumer({ groupId: 'k', maxWaitTimeInMs: 50 });
  await kafka.subscribe({ topic: 'chat', fromBeginning: true });
  await kafka.run({ eachMessage: async ({ message }) => void offsets.push(message.offset) });
  await waitFor('the Kafka client', () => offsets.length === 3).finally(() => kafka.disconnect());
  assert.deepEqual(offsets, ['0', '2', '5']);
});

test('every kind of loop reports an erasure in order with the records', async () => {
  await create('ordered', 1, { 'max.compaction.lag.ms': '1h' });
  await producer.send('ordered', 'erased', { key: 'room' });
  await producer.send('ordered', 'a', { key: 'other' });
  await admin.erase('ordered', { key: 'room' });
  await producer.send('ordered', 'b', { key: 'room' });
  const loops = {
    records: async (consumer, see) => {
      for await (const record of consumer) await see(record);
    },
    polls: async (consumer, see) => {
      for await (const batches of consumer.polls())
        for (const each of batches.flatMap(({ records }) => records)) await see(each);
    },
    run: (consumer, see) => consumer.run({ eachRecord: see }),
  };
  for (const [name, loop] of Object.entries(loops)) {
    const seen = [];
    const onErase = ({ key, partition, fromOffset, toOffset }) => seen.push([key, partition, fromOffset, toOffset]);
    const options = { topic: 'ordered', from: 'earliest', until: 'end', ...strings, onErase };
    await loop(client.consumer(name === 'run' ? { ...options, group: 'g' } : options), async ({ value }) => {
      await new Promise(setImmediate);
      seen.push(value);
    });
    assert.deepEqual(seen, ['a', ['room', 0, 0, 2], 'b'], name);
  }
});

test('an offset is erased only where it is certain which record it means', async () => {
  await create('spread', 3);
  const send = (partition, key, value) => producer.send('spread', value, { key, partition });
  for (const partition of [0, 1]) await send(partition, 'room', `twin ${partition}`);
  await send(2, 'other', 'other');
  await send(0, 'room', 'single');
  const refused = (message) => ({ code: 'INVALID_REQUEST', message });
  await assert.rejects(admin.erase('spread', { key: 'room', offset: 0 }), refused(/pass the record's partition/));
  await assert.rejects(admin.erase('spread', { key: 'room', offset: 0, partition: 2 }), refused(/no record/));
  await assert.rejects(admin.erase('spread', { key: 'room', offset: 99 }), refused(/no record/));
  for (const options of [{ offset: undefined }, { offest: 1 }, { offset: -1 }, { key: '' }])
    await assert.rejects(admin.erase('spread', { key: 'room', ...options }), { code: 'INVALID_REQUEST' });
  await admin.erase('spread', { key: 'room', offset: 1 });
  await commands.succeed(['topic', 'erase', 'spread', '-k', 'room', '--offset', '0', '-p', '0', '--yes']);
  await untilValues('spread', ['other', 'twin 1']);

  await using writer = client.transactionalProducer({ transactionalId: 'open' });
  await writer.transaction(async (transaction) => {
    await transaction.send('spread', 'undecided', { key: 'room', partition: 2 });
    await admin.erase('spread', { key: 'room' });
    await untilValues('spread', ['other'], { isolation: 'uncommitted' });
  });
});

test('a table drops an erased key, and no older value returns', async () => {
  await create('profiles', 1, { 'cleanup.policy': 'compact', 'max.compaction.lag.ms': '1h' });
  await using table = await client.table('profiles', strings);
  for (const value of ['old', 'new']) await table.set('ann', value);
  for (const value of ['old', 'new']) await table.set('bob', value);
  await admin.erase('profiles', { key: 'ann', offset: 1 });
  await admin.erase('profiles', { key: 'bob', offset: 2 });
  await table.sync();
  assert.deepEqual([table.get('ann'), table.get('bob')], [undefined, 'new']);
  assert.equal(await commands.succeed(['topic', 'values', 'profiles']), 'bob\tnew\n');
  await rewrite('profiles');
  await untilValues('profiles', ['new']);
});

test('the setting is needed, has a finite lag, is permanent, and excludes queues and tiering', async () => {
  const invalid = (message) => ({ code: 'INVALID_CONFIG', message });
  await admin.topics.create('plain');
  await assert.rejects(admin.erase('plain', { key: 'a' }), invalid(/erasable=true/));
  await admin.topics.configure('plain', { config: { erasable: true } });
  await admin.erase('plain', { key: 'a' });
  const { config } = await admin.topics.describe('plain');
  assert.equal(config.find(({ name }) => name === 'max.compaction.lag.ms').value, '86400000');
  await assert.rejects(admin.topics.configure('plain', { remove: ['erasable'] }), invalid(/turned off/));
  await assert.rejects(create('tiered', 1, { 'remote.storage.enable': true }), invalid(/store cannot be erased/));
  await assert.rejects(create('jobs', 1, { 'cleanup.policy': 'queue' }), invalid(/queue/));
  await assert.rejects(admin.clusterConfig.alter({ config: { erasable: true } }), invalid(/cluster-wide/));
});

test("ifSubject erases only that author's record, and a repeat writes nothing", async () => {
  await create('authored');
  for (const subject of ['zoë', 'bob']) await producer.send('authored', subject, { key: 'room', ...by(subject) });
  await producer.send('authored', 'backend', { key: 'room' });
  const own = { key: 'room', partition: 0, offset: 0, ifSubject: 'zoë' };
  const mistakes = [
    { offset: 1 },
    { offset: 2 },
    { offset: 2, ifSubject: '' },
    { ifSubject: undefined },
    { partition: undefined },
    { subject: 'zoë' },
  ];
  for (const mistake of mistakes)
    await assert.rejects(admin.erase('authored', { ...own, ...mistake }), { code: 'INVALID_REQUEST' });
  await assert.rejects(admin.erase('authored', { key: 'room', partition: 0, ifSubject: 'zoë' }), /offset/);
  await admin.erase('authored', own);
  await untilValues('authored', ['backend', 'bob']);
  await admin.erase('authored', own);
  assert.equal((await admin.listOffsets('authored', 'latest'))[0].offset, 4);
});

test('a search erases exactly what it selects, and continues after an interruption', async () => {
  await create('searched', 2, slowly);
  const keys = ['room', 'ann', 'ann/1', 'anna/1', undefined];
  const subjects = ['ann', 'anna', 'bob'];
  const records = Array.from({ length: 6_000 }, (_, at) => {
    const isSelected = at % 3 === 0 || [1, 2].includes(at % 5);
    return {
      topic: 'searched',
      partition: at % 2,
      key: keys[at % 5],
      value: `${isSelected} ${at}`,
      ...by(subjects[at % 3]),
    };
  });
  const kept = records.map(({ value }) => value).filter((value) => value.startsWith('false'));
  await client.producer({ compression: 'zstd' }).send(records);
  const anyOf = [{ subject: 'ann' }, { key: 'ann' }, { keyPrefix: 'ann/' }];
  const countLeft = async () => (await admin.erase('searched', { anyOf, dryRun: true })).count;
  assert.equal(await countLeft(), 6_000 - kept.length);

  let erased = 0;
  const interrupt = ({ count }) => {
    erased = count;
    if (count > 0) throw new Error('killed');
  };
  await assert.rejects(admin.erase('searched', { anyOf, onProgress: interrupt }), /killed/);
  const fractions = [];
  const { count } = await admin.erase('searched', { anyOf, onProgress: ({ fraction }) => fractions.push(fraction) });
  assert.deepEqual([erased + count, await countLeft()], [6_000 - kept.length, 0]);
  assert.ok(fractions.length > 3 && fractions.at(-1) === 1);
  assert.deepEqual(fractions, fractions.toSorted());
  const inRoom = await valuesOf('searched', { onlyKeys: ['room'] });
  assert.deepEqual(inRoom, kept.filter((value) => /[05]$/.test(value)).sort());
  await rewrite('searched');
  await untilValues('searched', kept.sort());
});

test("a subject's rows leave a table, unless someone else has written them since", async () => {
  await create('shared', 1, { 'cleanup.policy': 'compact', ...slowly });
  for (const subject of ['ann', 'bob']) await producer.send('shared', subject, { key: 'first', ...by(subject) });
  for (const subject of ['bob', 'ann']) await producer.send('shared', subject, { key: 'second', ...by(subject) });
  assert.equal((await admin.erase('shared', { subject: 'ann' })).count, 2);
  assert.equal(await commands.succeed(['topic', 'values', 'shared']), 'first\tbob\n');
});

test('a search that could select too much is refused', async () => {
  await create('guarded');
  const mistakes = [
    { subject: '' },
    { subject: undefined },
    { keyPrefix: '' },
    { subject: 'a', key: 'b' },
    { subject: 'a', keyPrefix: 'b' },
    { subject: 'a', partition: 0 },
  ];
  for (const options of [...mistakes, ...mistakes.map((entry) => ({ anyOf: [entry] })), { anyOf: [] }, { anyOf: [{}] }])
    await assert.rejects(admin.erase('guarded', options), { code: 'INVALID_REQUEST' }, JSON.stringify(options));
  for (const flags of [[], ['--key-prefix', '']])
    assert.equal((await commands.execute(['erase', 'guarded', '--yes', ...flags])).code, 2);
});

test('the command names what it cannot erase, erases the rest, and its advice works', async () => {
  await create('ready');
  await admin.topics.create('unready');
  for (const topic of ['ready', 'unready']) await producer.send(topic, 'text', by('a,b'));
  const erase = ['erase', 'unready', 'ready', '--subject', 'a,b'];
  assert.equal((await commands.execute(erase)).code, 2);
  const { code, out } = await commands.execute([...erase, 'missing', '--yes']);
  assert.notEqual(code, 0);
  assert.match(out, /^ready +1 +20.*^missing: not erased: .*has no date/ms);
  await commands.succeed(/^unready: .*try: fleetmq (.*)\)$/m.exec(out)[1].split(' '));
  assert.match(await commands.succeed([...erase, '--status']), /^unready +1 +no date.*has not been erased/ms);
  assert.match(await commands.succeed([...erase, '--yes']), /^ready: nothing matches/m);
  assert.match(await commands.succeed([...erase, '--status']), /^unready: until 20.*gone everywhere by 20/ms);
  assert.match(await commands.succeed([...erase, '--status', '--erased-at', '-1h']), /will be gone/);
  assert.equal((await commands.execute([...erase, '--status', '--erased-at', '2027-01-02'])).code, 2);
  await assert.rejects(admin.erasureStatus('ready', { erasedAtMs: Date.now() / 1_000 }), /milliseconds/);
});
