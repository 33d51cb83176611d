/** The topic, group, transaction and completion commands, which need only one broker. */
import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { after, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { run } from '../program.ts';
import { commandsFor, testTerminal } from '../testing/terminal.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { execute, succeed } = commandsFor(fleet.url);
const json = async (...args) => JSON.parse(await succeed([...args, '-o', 'json']));
const readAll = (topic, ...flags) => succeed(['consume', topic, '--from', 'earliest', '--until', 'end', ...flags]);

/** Creates a topic with one record in each of the first four months of 2024. */
async function createMonths(topic, ...flags) {
  await succeed(['topic', 'create', topic, '-c', 'retention.ms=-1', ...flags]);
  const lines = [1, 2, 3, 4].map((month) => `{"value":${month},"timestamp":"2024-0${month}-15"}`);
  await succeed(['produce', topic, '--ndjson', '-p', '0'], lines.join('\n'));
}

test('topic describe shows offsets, record counts and sizes', async () => {
  await createMonths('described', '-p', '2');
  await succeed(['topic', 'delete-records', 'described', '--before', '1', '-p', '0', '--yes']);
  const text = await succeed(['topic', 'describe', 'described']);
  assert.match(
    text,
    /^topic described .* 3 records, \d+ B\n\nPARTITION .* START +END +RECORDS +SIZE\n.* 1 +4 +3 +\d+ B\n.* 0 +0 +0 +0 B\n/,
  );
  const [{ sizeBytes, ...offsets }] = (await json('topic', 'describe', 'described')).offsets;
  assert.deepEqual(offsets, { partition: 0, startOffset: 1, endOffset: 4, records: 3 });
  assert.ok(sizeBytes > 0);
  assert.match((await execute(['topic', 'create', 'described', '-p', '9', '--if-not-exists'])).err, /were not changed/);
});

test('topic settings take units', async () => {
  await succeed(['topic', 'create', 'units', '-c', 'retention.ms=1h30m', '-c', 'segment.bytes = 64 MiB']);
  const text = await succeed(['topic', 'describe', 'units']);
  assert.match(
    text,
    /^retention\.ms +5400000 +topic\nschema\.compatibility +full +default\nschema\.enforce +false +default\nsegment\.bytes +67108864 +topic$/m,
  );
});

test('delete-records shows the resolved time and the count before it deletes', async () => {
  await createMonths('dated');
  const args = ['topic', 'delete-records', 'dated', '--before', '@1709251200'];
  const plan = 'permanently delete 2 records before 2024-03-01T00:00:00.000Z from topic dated';
  const answering = async (type) => {
    const stdin = new PassThrough();
    const terminal = testTerminal({ url: fleet.url, stdin, isTty: true });
    const running = run(terminal, args);
    await waitFor('the prompt', () => terminal.err().includes(`This will ${plan}. Continue?`));
    await type(stdin, terminal);
    return await running;
  };
  assert.equal(await succeed([...args, '--dry-run', '--yes']), `dry run: this would ${plan}\n`);
  assert.deepEqual((await json(...args, '--dry-run')).partitions, [{ partition: 0, beforeOffset: 2, records: 2 }]);
  const unconfirmed = await execute(args);
  assert.deepEqual([unconfirmed.code, unconfirmed.err.includes(plan)], [2, true]);
  assert.equal(await answering((stdin) => stdin.write('n\n')), 2);
  assert.equal(await answering((stdin) => stdin.end()), 2);
  assert.equal(await answering((_, terminal) => terminal.interrupt()), 2);
  assert.equal((await execute(['topic', 'delete-records', 'dated', '--before', '@12.01.2024', '--yes'])).code, 2);
  assert.match(await succeed(['topic', 'delete', 'dated', '--dry-run']), /delete topic dated \(4 records/);
  assert.equal(await readAll('dated'), '1\n2\n3\n4\n');
  assert.equal(await answering((stdin) => stdin.write('y\n')), 0);
  assert.equal(await readAll('dated'), '3\n4\n');
});

test('groups are listed with their lag, reset and deleted', async () => {
  await createMonths('grouped');
  await readAll('grouped', '-g', 'readers');
  assert.match(await succeed(['group', 'list']), /^GROUP +STATE +MEMBERS +LAG\nreaders +empty +0 +0\n/);
  const seek = ['group', 'seek', 'readers', '--to', '@2024-02-01'];
  const preview = await execute([...seek, '--dry-run']);
  assert.match(
    preview.err,
    /^from 2024-02-01T00:00:00.000Z, group readers skips 0 records and reads 3 records again\ndry run/,
  );
  assert.match(await succeed(['group', 'describe', 'readers']), /^group readers {2}empty {2}lag 0\n/);
  assert.deepEqual(await json(...seek), [{ topic: 'grouped', partition: 0, offset: 1, previousOffset: 4 }]);
  assert.equal((await json('group', 'delete', 'readers', '--dry-run')).deleted, false);
  assert.equal((await json('group', 'list'))[0].lag, '3');
  assert.equal((await json('group', 'delete', 'readers', '--yes')).deleted, true);
  assert.match((await execute(['group', 'delete', 'readers', '--yes'])).err, /^error GROUP_NOT_FOUND/);
});

const hostile = 'x\x1b]0;title\x07\nforged\u202e\x9b';

async function join(groupId, topic, more = {}) {
  const joined = await fetch(`${fleet.url}/rustmq.client.ConsumerService/JoinGroup`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'connect-protocol-version': '1' },
    body: JSON.stringify({ groupId, topics: [topic], ...more }),
  });
  assert.equal(joined.status, 200, await joined.text());
}

test('a group that has partitions but no offsets has an unknown lag', async () => {
  await createMonths('unread');
  await join('idle', 'unread');
  assert.match(
    await succeed(['group', 'describe', 'idle']),
    /^group idle {2}stable {2}lag not known\n\n.*\nunread +0 +- +4 +-\n/,
  );
  const { lags, withoutOffset } = await json('group', 'describe', 'idle');
  assert.deepEqual([lags, withoutOffset], [[], [{ topic: 'unread', partition: 0, highWatermark: '4' }]]);
});

test('describe shows the host of a member, and remove-member removes it', async () => {
  await createMonths('stuck');
  await succeed(['group', 'seek', 'stuck', '--to', 'earliest', '-t', 'stuck']);
  await join('stuck', 'stuck');
  assert.match(await succeed(['group', 'describe', 'stuck']), /HOST\n.* 127\.0\.0\.1\n/);
  const members = async () => (await json('group', 'describe', 'stuck')).members;
  const [{ memberId }] = await members();
  const removal = ['group', 'remove-member', 'stuck', memberId];
  assert.equal((await json(...removal, '--dry-run')).removed, false);
  assert.equal((await json(...removal, '--yes')).removed, true);
  assert.deepEqual(await members(), []);
  assert.match((await execute([...removal, '--yes'])).err, /^error UNKNOWN_MEMBER/);
});

test('lag counts deleted records, but not topics that the group has left, whose offsets can be deleted', async () => {
  for (const topic of ['current', 'former']) await createMonths(topic);
  await succeed(['group', 'seek', 'mover', '--to', 'earliest', '-t', 'current', '-t', 'former']);
  await succeed(['topic', 'delete-records', 'current', '--before', '3', '--yes']);
  const listedLag = async () => (await json('group', 'list', '--prefix', 'mover'))[0].lag;
  // The second measurement finds the record's age in the broker's cache.
  assert.deepEqual([await listedLag(), await listedLag()], ['8', '8']);
  await join('mover', 'current');
  assert.equal(await listedLag(), '4');
  assert.match(
    await succeed(['group', 'describe', 'mover']),
    /^group mover {2}stable {2}lag 4\n\n.*\ncurrent +0 +0 +4 +4\nformer +0 +0 +4 +unsubscribed\n/,
  );
  const deletion = ['group', 'delete-offsets', 'mover'];
  assert.match(
    (await execute([...deletion, 'current', '--yes'])).err,
    /^error GROUP_NOT_EMPTY.*subscribes to topic current/,
  );
  assert.equal((await json(...deletion, 'former', '--dry-run')).deleted, false);
  assert.deepEqual(await json(...deletion, 'former', '--yes'), {
    groupId: 'mover',
    topic: 'former',
    deleted: true,
    partitions: 1,
  });
  assert.equal((await json(...deletion, 'former', '--yes')).deleted, false);
  assert.deepEqual(
    (await json('group', 'describe', 'mover')).lags.map(({ topicPartition }) => topicPartition.topic),
    ['current'],
  );
});

test('an open transaction is listed, described and aborted', async () => {
  await succeed(['topic', 'create', 'hanging']);
  await using producer = fleet.client.transactionalProducer({ transactionalId: 'billing' });
  const work = producer.transaction(async (transaction) => {
    await transaction.send('hanging', 'a');
    assert.match(await succeed(['txn', 'abort', 'billing', '--dry-run']), /discard its writes to 1 partition\n/);
    assert.match(await succeed(['txn', 'list', '--open']), /TRANSACTIONAL ID +STATE.*\nbilling +open/);
    assert.match(await succeed(['txn', 'describe', 'billing']), /^billing: open for .*\n {2}hanging-0\n$/);
    assert.equal(await succeed(['txn', 'abort', 'billing', '--yes']), 'the transaction of billing is aborted\n');
  });
  await assert.rejects(work, { code: 'TRANSACTION_ABORTED' });
  assert.deepEqual(await json('txn', 'list', '--open'), []);
  assert.match((await execute(['txn', 'describe', 'nobody'])).err, /"nobody".*\n {2}try: fleetmq txn list/);
});

test('client-chosen IDs stay text in every command and format', async () => {
  await createMonths('watched');
  await join(hostile, 'watched', { clientId: hostile, instanceId: hostile });
  await using client = await connect({ url: fleet.url });
  await using producer = client.transactionalProducer({ transactionalId: hostile });
  await producer.transaction((transaction) => transaction.send('watched', 'a'));
  const commands = [
    ['group', 'list'],
    ['group', 'describe', hostile],
    ['group', 'describe', `${hostile}?`],
    ['group', 'delete', hostile],
    ['group', 'delete', hostile, '--dry-run'],
    ['txn', 'list'],
    ['txn', 'describe', hostile],
    ['txn', 'abort', hostile, '--yes'],
    ['topic', 'describe', hostile],
    ['topic', 'list', `--${hostile}`],
  ];
  for (const args of commands.flatMap((each) => [each, [...each, '-o', 'json']])) {
    const { out, err } = await execute(args);
    assert.match(out + err, /^[ -~\n]*forged[ -~\n]*$/, JSON.stringify(args));
    assert.doesNotMatch(out + err, /^forged/m);
  }
  assert.equal(await succeed(['__complete', 'fleetmq group describe x']), '');
});

test('completion offers commands, options, choices, topics and groups', async () => {
  await createMonths('orders');
  await readAll('orders', '-g', 'workers');
  const cases = {
    'fleetmq t': 'topic txn token',
    'fleetmq topic del': 'delete-records delete',
    'fleetmq consume orders --un': '--until',
    'fleetmq produce orders -z ': 'none lz4 zstd snappy',
    'fleetmq consume -q --from earliest or': 'orders',
    [`fleetmq consume --url=${fleet.url} orders -g w`]: 'workers',
    'fleetmq group reset workers -t or': 'orders',
    'fleetmq produce orders -f ': '',
  };
  for (const [line, expected] of Object.entries(cases)) {
    assert.equal((await succeed(['__complete', line])).trim().replaceAll('\n', ' '), expected, line);
  }
});
