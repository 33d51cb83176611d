/** The end of `fleetmq import kafka`, and what follows it. The source is another cluster, or a script where it must misbehave. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { kafkaBatch } from '@fleetmq/kafka/testing/batches';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { startScriptedKafka } from '../../apps/cli/src/import/testing/scripted-kafka.ts';
import { run } from '../../apps/cli/src/program.ts';
import { commandsFor, testTerminal } from '../../apps/cli/src/testing/terminal.ts';
import { ImportedTopics } from '../../services/broker/src/shell/import/imported-topics.ts';
import { startBackedUp, storeDirectory } from '../backup/cluster.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const settings = { broker: { 'groups.partitions': 1, 'transactions.partitions': 1 } };
const source = stack.use(await startFleet({ controllers: 1, brokers: 1, settings }));
const broker = { 'broker.compaction-check-ms': '100ms' };
const target = stack.use(await startBackedUp(stack.use(storeDirectory()).path, { brokers: 2, broker }));
const kafka = stack.use(await startScriptedKafka());
const { admin } = target.client;
const { execute, succeed } = commandsFor(target.url);
const commandFor =
  (address) =>
  (topic, ...more) => [
    ...`import kafka --bootstrap-server ${address} --settle 1ms -r 2 -t ${topic}`.split(' '),
    ...more,
  ];
const live = commandFor(new URL(source.url).host);
const scripted = commandFor(kafka.address);
const one = (baseOffset, value, key = 'k') =>
  kafkaBatch([{ key, value, timestampMs: 1e12 + baseOffset }], { baseOffset });
const forever = { 'retention.ms': '-1' };
const recordsOf = (topic) =>
  Array.fromAsync(target.client.consumer({ topic, from: 'earliest', until: 'end', isolation: 'uncommitted' }));
const valuesOf = async (topic) => (await recordsOf(topic)).map(({ value }) => String(Buffer.from(value)));
const sizeOf = async (prefix) => (await admin.metrics.topics({ prefix })).topics[0]?.sizeBytes;

function start(args) {
  const terminal = testTerminal({ url: target.url });
  const says = (pattern) =>
    waitFor(
      () => `${pattern} in ${terminal.err()}`,
      () => pattern.test(terminal.err()),
    );
  return { ...terminal, says, exit: run(terminal, args) };
}

test('--quiet-for waits for members that have never committed, and a plain run warns of them', async () => {
  const names = ['patient', 'hasty', 'unrelated'];
  await using producer = source.client.producer();
  await using consumers = new AsyncDisposableStack();
  const members = [];
  for (const topic of names) {
    await source.client.admin.topics.create(topic);
    await producer.send(topic, 'first');
    const member = consumers.use(
      source.client.consumer({ topic, group: `of-${topic}`, from: 'earliest', commit: 'manual' }),
    );
    await member[Symbol.asyncIterator]().next();
    members.push(member);
  }
  const { code, err } = await execute(live('hasty', '--quiet'));
  assert.equal(code, 0, err);
  assert.match(err, /^warning: .*live members in group of-hasty, so.*--append-late/);

  const waiting = start(live('patient', '--quiet-for', '1s'));
  await waiting.says(/waiting: .*live members in group of-patient\n/);
  await producer.send('patient', 'last');
  const stoppedAtMs = performance.now();
  await members[0].close();
  assert.equal(await waiting.exit, 0, waiting.err());
  assert.ok(performance.now() - stoppedAtMs >= 1_000);
  assert.deepEqual(await valuesOf('patient'), ['first', 'last']);
});

test('late records are named, and appended once beside new ones, without those of aborted or open transactions', async () => {
  await source.client.admin.topics.create('paid');
  await using producer = source.client.transactionalProducer({ transactionalId: 'payer' });
  const commit = (value, partition = 0) => producer.transaction((each) => each.send('paid', value, { partition }));
  await commit('early');
  assert.match((await execute(live('paid', '--append-late'))).err, /TOPIC_NOT_FOUND.*no import has finished/);
  await succeed(live('paid', '--quiet-for', '1ms'));
  assert.match((await execute(live('paid'))).err, /TOPIC_ALREADY_EXISTS.*no late records/);
  await succeed(['produce', 'paid'], 'new 1\nnew 2\nnew 3\n');
  await commit('late');
  const aborted = producer.transaction(async (transaction) => {
    await transaction.send('paid', 'aborted');
    const { code, err } = await execute(live('paid'));
    assert.equal(code, 1);
    assert.match(err, /TOPIC_ALREADY_EXISTS.*1 record that FleetMQ lacks: 1 in paid-0 from offset 2.*--append-late/s);
    assert.match(
      (await execute(live('paid', '--append-late'))).err,
      /appended 1 late record.*SOURCE_ACTIVE.*offset 4/s,
    );
    throw new Error('roll back');
  });
  await assert.rejects(aborted, /roll back/);
  await commit('later');
  const append = async (...more) =>
    JSON.parse(await succeed(live('paid', '--append-late', '--quiet-for', '1ms', '-o', 'json', ...more))).lateRecords;
  assert.deepEqual([await append(), await append()], [1, 0]);
  assert.deepEqual(await valuesOf('paid'), ['early', 'new 1', 'new 2', 'new 3', 'late', 'later']);

  await source.client.admin.topics.addPartitions('paid', 2);
  await commandsFor(source.url).succeed(['produce', 'paid', '--partition', '1'], 'elsewhere\n');
  assert.deepEqual([await append('--dry-run'), await append()], [1, 1]);
  assert.equal((await recordsOf('paid')).filter(({ partition }) => partition === 1).length, 1);
});

test('neither a leader that fails before it has stored its position, nor concurrent commands, duplicate a record', async (t) => {
  const topic = { config: forever, batches: [one(0, '0')] };
  kafka.topics.set('once', topic);
  await succeed(scripted('once'));
  const values = Array.from({ length: 8 }, (_, offset) => String(offset));
  topic.batches = values.map((value, offset) => one(offset, value));
  const { advance } = ImportedTopics.prototype;
  const failing = t.mock.method(ImportedTopics.prototype, 'advance', function (replica, position) {
    if (position.offset === 3) throw new DomainError('INVALID_REQUEST', 'the leader has failed');
    return advance.call(this, replica, position);
  });
  assert.match((await execute(scripted('once', '--append-late'))).err, /the leader has failed/);
  failing.mock.restore();
  assert.deepEqual(await valuesOf('once'), ['0', '1', '2']);
  const leader = target.broker((await admin.topics.describe('once')).topic.partitions[0].leaderId);
  await leader.kill();
  await leader.start();
  await Promise.all([succeed(scripted('once', '--append-late')), succeed(scripted('once', '--append-late'))]);
  assert.deepEqual(await valuesOf('once'), values);

  kafka.topics.set('once', { start: 10, batches: [one(10, '10')] });
  assert.match(
    (await execute(scripted('once', '--append-late'))).err,
    /warning: .*deleted late records: 2 offsets.*appended 1 /s,
  );
  kafka.topics.set('once', { batches: [one(0, 'truncated')] });
  assert.match((await execute(scripted('once', '--append-late'))).err, /SOURCE_CHANGED/);
  kafka.topics.set('once', { topicId: '2'.repeat(32), batches: [one(20, 'foreign')] });
  assert.match((await execute(scripted('once', '--append-late'))).err, /recreated/);
  assert.deepEqual(await valuesOf('once'), [...values, '10']);
});

test('the comparison includes an imported topic with two underscores, and no group that was past the end', async () => {
  const topic = { config: forever, batches: [one(0, 'early')] };
  kafka.topics.set('__connect', topic);
  kafka.groups.set('beyond', { topic: '__connect', offset: 9 });
  await succeed(scripted('__connect'));
  topic.batches.push(one(1, 'late'));
  const { lateRecords, warnings } = JSON.parse(await succeed(scripted('_*', '--append-late', '-o', 'json')));
  assert.deepEqual({ lateRecords, warnings }, { lateRecords: 1, warnings: [] });
});

test('a group keeps its offsets, whichever listings lack it', async (t) => {
  t.after(() => (kafka.script.onRequest = () => undefined));
  for (const [index, missing] of [[1, 2], [3], [2, 3, 4]].entries()) {
    const group = { topic: `listed${index}`, offset: 1 };
    kafka.topics.set(group.topic, { batches: [one(0, 'a')] });
    kafka.groups.set(group.topic, group);
    let listings = 0;
    kafka.script.onRequest = (api) => {
      if (api === 'ListGroups') group.isUnlisted = missing.includes(++listings);
    };
    await succeed(scripted(group.topic));
    assert.equal((await admin.groups.describe(group.topic)).lags[0].committedOffset, 1n);
  }
});

test('a gap at the end of a log is copied, but a log that only stalls is waited for', async () => {
  const stalled = { config: forever, batches: [one(0, 'a'), one(1, 'b')], stallsAt: 1 };
  kafka.topics
    .set('end-stalled', stalled)
    .set('end-gap', { batches: [one(0, 'a')], end: 5 })
    .set('end-empty', { batches: [], end: 3 });
  const following = start(scripted('end-*', '--follow'));
  await following.says(/returns no records for end-stalled-0 at offset 1/);
  stalled.stallsAt = undefined;
  await following.says(/caught up/);
  // A second command compares the stored tails, which end in the gaps.
  const importing = start(scripted('end-*', '-o', 'json'));
  assert.equal(await importing.exit, 0, importing.err());
  assert.deepEqual(
    JSON.parse(importing.out()).topics.map(({ partitions }) => partitions[0].endOffset),
    ['3', '5', '2'],
  );
  assert.equal(await following.exit, 0, following.err());
  assert.deepEqual(await valuesOf('end-stalled'), ['a', 'b']);
});

test('a followed topic is compacted without its tombstones, and copied again only if Kafka stops compacting it', async () => {
  const config = { ...forever, 'cleanup.policy': 'compact', 'segment.bytes': '4096', 'delete.retention.ms': '0' };
  const updates = Array.from({ length: 20 }, (_, index) => one(2 + index, 'v'.repeat(5_000)));
  const batches = [one(0, 'old', 'deleted'), one(1, null, 'deleted'), ...updates];
  kafka.topics.set('log-kept', { config, batches }).set('log-changed', { config, batches });
  const following = start(scripted('log-*', '--follow'));
  await following.says(/caught up/);
  for (const topic of ['log-kept', 'log-changed'])
    await waitFor('the compaction', async () => (await sizeOf(topic)) < 30_000);
  following.interrupt();
  await following.exit;

  kafka.topics.get('log-kept').config = { ...config, 'delete.retention.ms': '3600000' };
  kafka.topics.get('log-changed').config = { ...config, 'cleanup.policy': 'delete' };
  const { out, err } = await execute(scripted('log-*'));
  assert.match(out, /compaction may since have removed superseded ones: log-kept\n/, err);
  assert.equal(err.match(/copied again/g).length, 1);
  const kept = (await recordsOf('log-kept')).map(({ offset }) => Number(offset));
  assert.deepEqual([kept[0], kept.at(-1)], [1, 21]);
  assert.equal((await recordsOf('log-changed')).length, 22);
  await admin.backup.sync();
  await succeed(['backup', 'verify']);
});
