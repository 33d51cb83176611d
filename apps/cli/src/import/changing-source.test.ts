/** Imports from a Kafka that changes during the copy or between two runs, and requests that no command would send. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { run } from '../program.ts';
import { commandsFor, testTerminal } from '../testing/terminal.ts';
import { ImportTarget } from './target.ts';
import { startScriptedKafka } from './testing/scripted-kafka.ts';

const broker = { 'broker.retention-check-ms': '100ms', 'broker.compaction-check-ms': '100ms' };
const fleet = await startFleet({ controllers: 1, brokers: 1, settings: { broker } });
const kafka = await startScriptedKafka();
after(async () => {
  kafka[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});
const { admin } = fleet.client;
const { execute, succeed } = commandsFor(fleet.url);
const { topics, script } = kafka;
const args = (topic, ...more) => [
  'import',
  'kafka',
  '--bootstrap-server',
  kafka.address,
  '--settle',
  '1ms',
  '-t',
  topic,
  ...more,
];
const one = (baseOffset, value, key = 'k') => kafkaBatch([{ key, value, timestampMs: 1_000 }], { baseOffset });

async function copyWithoutFinishing(topic) {
  const terminal = testTerminal({ url: fleet.url });
  const following = run(terminal, args(topic, '--follow'));
  await waitFor('it has caught up', () => /following Kafka|error/.test(terminal.err()));
  terminal.interrupt();
  assert.equal(await following, 1);
  assert.match(terminal.err(), /CANCELLED.*resume/s);
}

const contentOf = (topic) =>
  Array.fromAsync(
    fleet.client.consumer({ topic, from: 'earliest', until: 'end' }),
    ({ offset, value }) => `${offset} ${Buffer.from(value ?? [])}`,
  );

test('a resumed import reads only the last stored batch again, and follows retention in Kafka', async () => {
  const topic = { batches: [one(0, 'a'), one(1, 'b'), one(2, 'c')] };
  topics.set('resumed', topic).set('overtaken', { ...topic });
  await copyWithoutFinishing('resumed,overtaken');
  Object.assign(topic, { start: 1, batches: [...topic.batches, one(3, 'd')] });
  topics.set('overtaken', { start: 50, batches: [one(50, 'e')] });
  script.fetched.length = 0;
  await succeed(args('resumed'));
  assert.deepEqual(new Set(script.fetched), new Set([2, 3, 50]));
  assert.deepEqual([await contentOf('resumed'), await contentOf('overtaken')], [['1 b', '2 c', '3 d'], ['50 e']]);
});

test('a log that was truncated, rewritten or recreated is never continued, and its copy can be abandoned', async () => {
  const batches = [one(0, 'a'), one(1, 'b')];
  topics.set('changed', { batches });
  await copyWithoutFinishing('changed');
  const cases = [
    [{ batches: [one(0, 'a')] }, /ends at offset 1, but 2 offsets were copied/],
    [{ batches: [one(0, 'a'), one(1, 'x'), one(2, 'y')] }, /from offset 1 to 1 differ/],
    [{ batches, topicId: '2'.repeat(32) }, /recreated/],
  ];
  for (const [topic, expected] of cases) {
    topics.set('changed', topic);
    const { code, err } = await execute(args('changed'));
    assert.deepEqual([code, /SOURCE_CHANGED/.test(err), expected.test(err)], [1, true, true], err);
  }
  await succeed(['import', 'kafka', '--abandon', '--yes']);
  assert.deepEqual(
    (await admin.topics.list()).map(({ name }) => name),
    ['overtaken', 'resumed'],
  );
});

test('a key whose tombstone Kafka has removed in the meantime does not come back', async () => {
  const config = { 'cleanup.policy': 'compact', 'delete.retention.ms': '0' };
  topics.set('compacted', { config, batches: [one(0, 'deleted', 'a'), one(1, 'kept', 'b')] });
  await copyWithoutFinishing('compacted');
  topics.set('compacted', { config, batches: [one(1, 'kept', 'b'), one(3, 'new', 'c')] });
  await succeed(args('compacted'));
  assert.deepEqual(await contentOf('compacted'), ['1 kept', '3 new']);
});

test('it refuses to finish while Kafka is written to, at an oversized record, and without the settings', async () => {
  const batches = [one(0, Buffer.alloc(4_200_000))];
  topics.set('busy', { batches });
  assert.match(
    (await execute(args('busy'))).err,
    /UNSTORABLE_RECORD: in busy-0, the record at offset 0 .*--skip-unstorable/s,
  );
  script.onRequest = (api) => api === 'Metadata' && batches.push(one(batches.length, 'more'));
  const { code, err } = await execute(args('busy', '--skip-unstorable'));
  script.onRequest = () => undefined;
  assert.deepEqual([code, /skipped: in busy-0.*SOURCE_ACTIVE.*receiving records in busy-0/s.test(err)], [1, true], err);
  script.deniesConfigs = true;
  assert.equal((await execute(args('busy'))).code, 4);
  script.deniesConfigs = false;
});

test('retention spares closed and newly opened topics, whose limit grows if the copy is larger', async () => {
  const batches = [0, 1, 2, 3].map((offset) => one(offset, 'v'.repeat(5_000)));
  topics.set('sized', {
    batches,
    config: { 'retention.ms': '3600000', 'retention.bytes': '6000', 'segment.bytes': '4096' },
  });
  await copyWithoutFinishing('sized');
  assert.match(await succeed(args('sized')), /retention.bytes was raised/);
  for (const witness of ['first', 'second']) {
    await admin.topics.create(witness, { config: { 'retention.ms': '1' } });
    await succeed(['produce', witness], 'expires\n');
    const start = async () => (await admin.listOffsets([{ topic: witness, partition: 0 }], 'earliest'))[0].offset;
    await waitFor('retention has run', async () => (await start()) > 0);
  }
  assert.equal((await contentOf('sized')).length, 4);
});

test('the topics open with the settings that Kafka has at the end', async () => {
  const batches = [one(0, 'a'), one(1, 'b')];
  const policies = { 'to-compact': ['delete', 'compact'], 'to-delete': ['compact', 'delete'] };
  for (const [name, [policy]] of Object.entries(policies))
    topics.set(name, { batches, config: { 'cleanup.policy': policy, 'retention.ms': '3600000' } });
  await copyWithoutFinishing('to-*');
  for (const [name, [, policy]] of Object.entries(policies))
    topics.get(name).config = { 'cleanup.policy': policy, 'retention.ms': '-1', 'max.message.bytes': '3000000' };
  assert.match(await succeed(args('to-*')), /to-compact: cleanup.policy was changed to compact/);
  const settingsOf = async (topic) =>
    Object.fromEntries((await admin.topics.describe(topic)).config.map(({ name, value }) => [name, value]));
  assert.partialDeepStrictEqual(await settingsOf('to-compact'), { 'cleanup.policy': 'compact' });
  assert.partialDeepStrictEqual(await settingsOf('to-delete'), topics.get('to-delete').config);
});

test('a selected group without offsets stops the import before it creates a topic', async () => {
  topics.set('grouped', { batches: [one(0, 'a')] });
  const { code, err } = await execute(args('grouped', '--group', 'typo*'));
  assert.deepEqual([code, /GROUP_NOT_FOUND.*for group typo\*/.test(err)], [1, true], err);
  await assert.rejects(admin.topics.describe('grouped'), { code: 'TOPIC_NOT_FOUND' });
});

test('the server stores nothing that is invalid, and touches only the closed topics of the import', async () => {
  const target = new ImportTarget(admin, new AbortController().signal);
  target.importId = 'import-1-00000000';
  const topic = { name: 'guarded', sourceId: 'a', partitionCount: 1, replicationFactor: 1, config: {} };
  await target.create(topic);
  const record = (...fields) => Uint8Array.of(0x3a, 2 + fields.length, 0x22, 0, ...fields);
  const batch = { baseOffset: 0, endOffset: 2, compressionType: 0, records: record() };
  const append = (range, name = 'guarded') =>
    target.append(
      { topic: name, partition: 0 },
      { fromOffset: 0, toOffset: 2, batches: [], digest: { recordCount: 0, checksum: 0 }, ...range },
      { compareOnly: false, gapTimeMs: 0 },
    );
  const appendBatch = (change) => append({ batches: [{ ...batch, ...change }] });
  const cases = [
    [() => append({}, 'resumed'), 'TOPIC_NOT_FOUND'],
    [() => append({}, 'busy'), 'TOPIC_NOT_FOUND'],
    [() => append({ fromOffset: 1 }), 'OFFSET_CONFLICT'],
    [() => append({ toOffset: 0 }), 'INVALID_REQUEST'],
    [() => append({ toOffset: 2 ** 52 }), 'INVALID_REQUEST'],
    [() => append({ batches: [batch, batch] }), 'INVALID_REQUEST'],
    [() => appendBatch({ logAppendTimeMs: 2 ** 60 }), 'INVALID_REQUEST'],
    [() => appendBatch({}), 'CORRUPT_BATCH', /digest/],
    [() => appendBatch({ records: new Uint8Array(0) }), 'CORRUPT_BATCH', /empty/],
    [() => appendBatch({ records: record(0x38, 2) }), 'CORRUPT_BATCH', /record offset 2/],
    [() => appendBatch({ records: Uint8Array.of(...record(), 0x70, 2) }), 'CORRUPT_BATCH', /only records/],
    [() => appendBatch({ compressionType: 2 }), 'CORRUPT_BATCH'],
    [() => appendBatch({ compressionType: 9 }), 'UNSUPPORTED_CODEC'],
    [() => target.sync({ topic: 'guarded', partition: 0 }, 1), 'OFFSET_OUT_OF_RANGE'],
    [() => target.setOffsets('g', [{ topic: 'resumed', partition: 0, offset: 0, metadata: '' }]), 'TOPIC_NOT_FOUND'],
    [() => target.create({ ...topic, name: 'resumed' }), 'TOPIC_ALREADY_EXISTS'],
    [() => target.create({ ...topic, name: '__transactions' }), 'INVALID_REQUEST'],
    [() => target.create({ ...topic, name: 'other', sourceId: 'a/1' }), 'INVALID_REQUEST'],
    [() => target.finish(['busy']), 'TOPIC_NOT_FOUND'],
    [() => target.create({ ...topic, name: 'other' }).then(() => target.finish(['other'])), 'INVALID_REQUEST'],
  ];
  for (const [call, code, message = /./] of cases) await assert.rejects(call, { code, message }, String(call));
  assert.equal((await target.sync({ topic: 'guarded', partition: 0 })).endOffset, 0);
});
