/** Follows the runbook "A batch is corrupt" for each state in which no in-sync replica is intact. */
import assert from 'node:assert/strict';
import { mkdir, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { type Client, codec, connect, type UnreadableBatchError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, type FleetOptions, startFleet } from '@fleetmq/testkit';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { temporaryFolder } from '../../packages/testkit/src/temporary-folder.ts';
import { stubsOf } from '../stubs/testing/stubs.ts';
import { flip } from './testing/flip.ts';

const topic = 'orders';
const target = { topic, partition: 0 };
const patiently = { retryErrors: true };
const everything = { topic, from: 'earliest', until: 'end', value: codec.string } as const;

/** Replaying a journal would undo the corruption. */
function startIn(folder: string, options: FleetOptions = {}): Promise<Fleet> {
  const broker = { 'journal.write-bytes': 0, ...options.settings?.broker };
  return startFleet({ controllers: 1, brokers: 1, ...options, storage: { folder }, settings: { broker } });
}

/** Writes the offsets from `from` up to `to` in batches of ten, of which six fill a segment. */
async function fill({ client }: Fleet, from: number, to: number): Promise<void> {
  await using producer = client.producer({ compression: 'none' });
  for (let first = from; first < to; first += 10) {
    await producer.send(
      offsets(first, first + 10).map((n) => ({ topic, key: 'order', value: `order ${n}:`.padEnd(1000, 'x') })),
    );
  }
}

function offsets(from: number, to: number): number[] {
  return Array.from({ length: to - from }, (_, index) => from + index);
}

/** Returns the path of the segment of `orders` that starts at this offset. */
async function segmentAt(fleet: Fleet, folder: string, baseOffset: number, brokerId = 1): Promise<string> {
  const { topicId } = (await fleet.client.admin.topics.describe(topic)).topic;
  return join(
    folder,
    `broker-${brokerId}`,
    'partitions',
    `${topicId}-0`,
    `${String(baseOffset).padStart(20, '0')}.log`,
  );
}

async function read(
  client: Client,
  options: { group: string } | { onlyKeys?: string[] } = {},
): Promise<{ read: number[]; skipped: string[] }> {
  const found = { read: [] as number[], skipped: [] as string[] };
  const onUnreadable = ({ code, offset, resumeOffset }: UnreadableBatchError) =>
    found.skipped.push(`${code} ${offset}-${resumeOffset}`);
  for await (const { offset, value } of client.consumer({ ...everything, ...options, onUnreadable })) {
    assert.equal(value, `order ${offset}:`.padEnd(1000, 'x'));
    found.read.push(offset);
  }
  return found;
}

async function repair(fleet: Fleet, name: string, ...flags: string[]): Promise<{ code: number; rows: string[] }> {
  const { code, out } = await commandsFor(fleet.url).execute(['partition', 'repair', name, ...flags, '-o', 'json']);
  const rows = JSON.parse(out).map((row: Record<string, string>) =>
    `${row.brokerId} ${row.startOffset}-${row.endOffset} ${row.outcome} ${row.source}`.trim(),
  );
  return { code, rows: rows.sort() };
}

function untilFailed({ client }: Fleet, count: number, name = topic): Promise<unknown> {
  const failed = async () => (await client.admin.topics.describe(name)).failedReplicas.length;
  return waitFor(`${count} corrupt replicas`, async () => (await failed()) === count, patiently);
}

/** A broker that has just started is active before the leader can read from it. */
function untilSourcesAreUp(fleet: Fleet): Promise<unknown> {
  const areUp = async () => !(await repair(fleet, topic, '--dry-run')).rows.join().includes('source-down');
  return waitFor('every source to be readable', areUp, patiently);
}

async function errorsOf({ client }: Fleet): Promise<string[]> {
  const errors = (await client.admin.conditions()).filter(({ severity }) => severity === 'error');
  return errors.map(({ code, message }) => `${code}: ${message}`);
}

function untilInSync({ client }: Fleet, count: number): Promise<unknown> {
  const inSync = async () => (await client.admin.topics.describe(topic)).topic.partitions[0]?.inSyncReplicas.length;
  return waitFor(`${count} in-sync replicas`, async () => (await inSync()) === count, patiently);
}

const orders = (replicationFactor: number, config = {}) => ({
  [topic]: { partitions: 1, replicationFactor, config: { 'segment.bytes': '65536', ...config } },
});

for (const ending of ['stop', 'kill'] as const) {
  test(`after a ${ending}, a single node serves around corrupt batches, and gives them up when told to`, async () => {
    await using stack = new AsyncDisposableStack();
    const folder = temporaryFolder(stack);
    await using fleet = await startIn(folder, { topics: orders(1) });
    await fill(fleet, 0, 150);
    await fleet.broker(1)[ending]();
    for (const text of ['order 25:', 'order 145:']) await flip(folder, 1, text);
    await fleet.broker(1).start();
    await fill(fleet, 150, 160);

    const intact = [...offsets(0, 20), ...offsets(30, 140), ...offsets(150, 160)];
    const around = { read: intact, skipped: ['CORRUPT_LOG 20-30', 'CORRUPT_LOG 140-150'] };
    await using direct = await connect({ brokers: fleet.brokers });
    assert.deepEqual(await read(fleet.client), around);
    assert.deepEqual(await read(direct), around);
    assert.deepEqual(await read(fleet.client, { onlyKeys: ['order'] }), around);
    await assert.rejects(Array.fromAsync(fleet.client.consumer({ ...everything, onlyKeys: ['other'] })), {
      code: 'CORRUPT_LOG',
      offset: 20,
      resumeOffset: 30,
    });
    assert.deepEqual(await read(fleet.client, { group: 'readers' }), around);
    await assert.rejects(Array.fromAsync(fleet.client.consumer(everything)), {
      code: 'CORRUPT_LOG',
      offset: 20,
      resumeOffset: 30,
      message: /run fleetmq partition repair orders --partition 0/,
    });
    await untilFailed(fleet, 1);
    assert.deepEqual(await errorsOf(fleet), [
      'BATCH_CORRUPT: offsets 20 to 29, 140 to 149 of orders-0 are corrupt on broker 1',
    ]);

    const rows = ['1 140-150 no-copy', '1 20-30 no-copy'];
    assert.deepEqual(await repair(fleet, topic, '--dry-run', '--unsafe-lose-records'), { code: 0, rows });
    assert.deepEqual(await repair(fleet, topic), { code: 1, rows });
    assert.match(
      (await commandsFor(fleet.url).execute(['partition', 'repair', topic, '-o', 'table'])).out,
      /20-29 +no-copy/,
    );
    assert.deepEqual(await read(fleet.client), around);

    const { ranges } = await direct.admin.repairPartition(target, { unsafeLoseRecords: true });
    assert.deepEqual(
      ranges.map(({ outcome }) => outcome),
      ['given-up', 'given-up'],
    );
    assert.ok((await readFile(join(folder, 'broker-1', ranges[0]?.keptPath ?? ''))).includes('order 29:'));
    await untilFailed(fleet, 0);
    assert.deepEqual(await errorsOf(fleet), []);
    assert.deepEqual(await read(fleet.client), { read: intact, skipped: [] });
    await fleet.broker(1).kill();
    await fleet.broker(1).start();
    assert.deepEqual(await repair(fleet, topic), { code: 0, rows: [] });
    assert.deepEqual(await read(fleet.client), { read: intact, skipped: [] });
    await assert.rejects(fleet.client.admin.repairPartition({ topic, partition: 1 }), {
      code: 'PARTITION_NOT_FOUND',
    });
  });
}

test('three replicas that are corrupt in different places stay in sync, and repair each other', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  const settings = { broker: { 'broker.scrub-round-ms': 1_000 } };
  await using fleet = await startIn(folder, { brokers: 3, topics: orders(3), settings });
  await fill(fleet, 0, 150);
  await Promise.all([1, 2, 3].map((id) => flip(folder, id, `order ${id * 40}:`)));
  await untilFailed(fleet, 3);
  await fill(fleet, 150, 160);
  await untilInSync(fleet, 3);
  const plan = ['1 40-50 repairable broker', '2 80-90 repairable broker', '3 120-130 repairable broker'];
  assert.deepEqual(
    (await repair(fleet, topic, '--dry-run')).rows.map((row) => row.slice(0, -2)),
    plan,
  );
  assert.equal((await repair(fleet, topic)).code, 0);
  await untilFailed(fleet, 0);
  await untilInSync(fleet, 3);
  assert.deepEqual(await repair(fleet, topic), { code: 0, rows: [] });
  assert.deepEqual(await read(fleet.client), { read: offsets(0, 160), skipped: [] });
});

test('the only intact copy is taken from a replica that is out of sync', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  await using fleet = await startIn(folder, { brokers: 2, topics: orders(2, { 'min.insync.replicas': '1' }) });
  await fill(fleet, 0, 50);
  await fleet.broker(2).stop();
  await fill(fleet, 50, 100);
  await fleet.broker(1).stop();
  // The second keeps broker 2 from catching up.
  for (const text of ['order 25:', 'order 75:']) await flip(folder, 1, text);
  await fleet.broker(1).start();
  const { ranges, warnings } = await fleet.client.admin.repairPartition(target, { unsafeLoseRecords: true });
  assert.deepEqual(
    ranges.map(({ outcome }) => outcome),
    ['source-down', 'source-down'],
  );
  assert.match(warnings.join(), /broker 2 may have a copy/);

  await fleet.broker(2).start();
  await untilSourcesAreUp(fleet);
  assert.deepEqual(await repair(fleet, topic), { code: 1, rows: ['1 20-30 repaired broker 2', '1 70-80 no-copy'] });
  assert.deepEqual(await repair(fleet, topic, '--unsafe-lose-records'), { code: 0, rows: ['1 70-80 given-up'] });
  await untilInSync(fleet, 2);
  await fleet.broker(1).stop();
  assert.deepEqual(await read(fleet.client), { read: [...offsets(0, 70), ...offsets(80, 100)], skipped: [] });
});

test('a single node takes the batch from its backup', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  const store = temporaryFolder(stack);
  const settings = { broker: { 'backup.url': pathToFileURL(store).href } };
  await using fleet = await startIn(folder, { topics: orders(1), settings });
  await fill(fleet, 0, 100);
  await fleet.client.admin.backup.sync();
  await fleet.broker(1).stop();
  await flip(folder, 1, 'order 25:');
  await fleet.broker(1).start();
  assert.deepEqual(await repair(fleet, topic, '--dry-run'), { code: 0, rows: ['1 20-30 repairable backup'] });
  assert.deepEqual(await repair(fleet, topic, '--unsafe-lose-records'), { code: 0, rows: ['1 20-30 repaired backup'] });
  assert.deepEqual(await read(fleet.client), { read: offsets(0, 100), skipped: [] });
});

test('records are not given up while the backup is unmounted, unless it is declared gone', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  const store = join(temporaryFolder(stack), 'store');
  await mkdir(store);
  // No upload may be in flight while the directories are swapped.
  const settings = { broker: { 'backup.url': pathToFileURL(store).href, 'backup.interval-ms': '1h' } };
  await using fleet = await startIn(folder, { topics: orders(1), settings });
  await fill(fleet, 0, 100);
  await fleet.client.admin.backup.sync();
  // A restart empties the broker's cache, which is a copy too.
  await fleet.broker(1).stop();
  await fleet.broker(1).start();
  await fleet.client.admin.backup.sync();
  const { execute } = commandsFor(fleet.url);
  const unmount = async (text: string) => {
    await flip(folder, 1, text);
    await rename(store, `${store}.off`);
    await mkdir(store);
    const { code, err } = await execute(['partition', 'repair', topic, '--unsafe-lose-records']);
    assert.equal(code, 1);
    return /the backup may have a copy of 1 range, .* bring it back .* with (--.*)/.exec(err)?.[1] ?? assert.fail(err);
  };
  await unmount('order 25:');
  await rm(store, { recursive: true });
  await rename(`${store}.off`, store);
  assert.deepEqual(await repair(fleet, topic), { code: 0, rows: ['1 20-30 repaired backup'] });
  const flags = await unmount('order 45:');
  assert.deepEqual(await repair(fleet, topic, ...flags.split(' ')), { code: 0, rows: ['1 40-50 given-up'] });
  await untilFailed(fleet, 0);
});

test('records that no replica has are reported as given up on each', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  await using fleet = await startIn(folder, { brokers: 3, topics: orders(3) });
  await fill(fleet, 0, 100);
  for (const id of [1, 2, 3]) {
    await fleet.broker(id).stop();
    await fleet.broker(id).start();
    await untilInSync(fleet, 3);
  }
  for (const id of [1, 2, 3]) await flip(folder, id, 'order 25:');
  // The leader cannot check a broker that has only just started.
  const areChecked = async () => (await repair(fleet, topic, '--dry-run')).rows.length === 3;
  await waitFor('all three replicas to be checked', areChecked, patiently);
  const { out, err } = await commandsFor(fleet.url).execute([
    'partition',
    'repair',
    topic,
    '--unsafe-lose-records',
    '-o',
    'table',
  ]);
  assert.equal(out.match(/20-29 +given-up +- /g)?.length, 3, out);
  assert.match(err, /repaired 0 ranges and gave up 1 range/);
  await untilFailed(fleet, 0);
});

test('a single node serves around lost segments, and takes them from its backup', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  const store = temporaryFolder(stack);
  const settings = { broker: { 'backup.url': pathToFileURL(store).href } };
  await using fleet = await startIn(folder, { topics: orders(1), settings });
  await fill(fleet, 0, 210);
  await fleet.client.admin.backup.sync();
  const [first, third, last] = await Promise.all([0, 120, 180].map((base) => segmentAt(fleet, folder, base)));
  await fleet.broker(1).stop();
  await rm(first as string);
  await truncate(third as string, 25_000);
  await rm(last as string);
  await fleet.broker(1).start();
  await fill(fleet, 210, 220);
  assert.deepEqual((await read(fleet.client)).read, [...offsets(60, 140), ...offsets(210, 220)]);
  await untilFailed(fleet, 1);
  assert.match((await errorsOf(fleet)).join(), /BATCH_CORRUPT: offsets 0 to 59, 140 to 209 .*0\.log is missing/);
  assert.deepEqual(await repair(fleet, topic), {
    code: 0,
    rows: ['1 0-60 repaired backup', '1 140-210 repaired backup'],
  });
  await untilFailed(fleet, 0);
  assert.deepEqual(await read(fleet.client), { read: offsets(0, 220), skipped: [] });
});

test('a missing segment is pieced together from a replica that has only a part of it', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  await using fleet = await startIn(folder, { brokers: 2, topics: orders(2, { 'min.insync.replicas': '1' }) });
  await fill(fleet, 0, 90);
  await fleet.broker(2).stop();
  await fill(fleet, 90, 150);
  const path = await segmentAt(fleet, folder, 60);
  await fleet.broker(1).stop();
  await rm(path);
  await fleet.broker(1).start();
  await fleet.broker(2).start();
  await untilSourcesAreUp(fleet);
  assert.deepEqual(await repair(fleet, topic), { code: 1, rows: ['1 60-90 repaired broker 2', '1 90-120 no-copy'] });
  assert.deepEqual(await repair(fleet, topic, '--unsafe-lose-records'), { code: 0, rows: ['1 90-120 given-up'] });
  await untilInSync(fleet, 2);
  assert.deepEqual(await read(fleet.client), { read: [...offsets(0, 90), ...offsets(120, 150)], skipped: [] });
});

test('a replica that has lost its newest segment is rebuilt from an intact one', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  await using fleet = await startIn(folder, { brokers: 2, topics: orders(2, { 'min.insync.replicas': '1' }) });
  await fill(fleet, 0, 90);
  const path = await segmentAt(fleet, folder, 60);
  await fleet.broker(1).stop();
  await rm(path);
  await fleet.broker(1).start();
  await waitFor('the rebuild', async () => (await readFile(path)).includes('order 89:'), patiently);
  await untilInSync(fleet, 2);
  await fleet.broker(2).stop();
  assert.deepEqual(await read(fleet.client), { read: offsets(0, 90), skipped: [] });
});

test('a single node whose checkpoint is corrupt keeps its records when it is salvaged', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  await using fleet = await startIn(folder, { topics: orders(1) });
  await fill(fleet, 0, 100);
  const log = dirname(await segmentAt(fleet, folder, 0));
  await fleet.broker(1).stop();
  await truncate(join(log, 'checkpoint'), 5);
  await fleet.broker(1).start();
  await untilFailed(fleet, 1);
  const advice =
    /LOG_FAILED: the log of orders-0 on broker 1 has failed: \S+checkpoint is corrupt.* create the file (\S+)/;
  const errors = (await errorsOf(fleet)).join();
  await writeFile(join(folder, 'broker-1', advice.exec(errors)?.[1] ?? assert.fail(errors)), '');
  await fleet.broker(1).stop();
  await fleet.broker(1).start();
  await fill(fleet, 100, 110);
  assert.deepEqual(await read(fleet.client), { read: offsets(0, 110), skipped: [] });
  await waitFor('the conditions to clear', async () => (await errorsOf(fleet)).length === 0, patiently);
});

test('coordinators and queues resume after a repair, and groups are listed meanwhile only with allow_missing', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  await using fleet = await startIn(folder, { topics: orders(1) });
  const { client } = fleet;
  const groups = offsets(0, 8).map((n) => `group-${n}`);
  await fill(fleet, 0, 10);
  for (const group of groups) await read(client, { group });
  const transact = async (): Promise<void> => {
    await using producer = client.transactionalProducer({ transactionalId: 'payments' });
    await producer.transaction((transaction) => transaction.send(topic, 'paid'));
  };
  await transact();
  const done: string[] = [];
  const work = (queue: string) =>
    client.queue(queue, { value: codec.string }).work(({ value }) => void done.push(value as string));
  for (const queue of ['mail', 'invoices']) await client.admin.queues.create(queue, { partitions: 1 });
  {
    const queue = client.queue('invoices');
    await queue.add('invoice');
    await using _ = work('invoices');
    await fleet.waitForIdleQueue('invoices');
  }
  const mail = client.queue('mail');
  for (const value of ['first mail', 'second mail', 'third mail']) await mail.add(value);
  const idOf = async (name: string) => (await client.admin.topics.describe(name)).topic.topicId;
  const corruption = [
    ['group-0', await idOf('__groups')],
    ['payments', await idOf('__transactions')],
    [await idOf('invoices'), await idOf('__queues~state')],
    ['second mail', await idOf('mail')],
  ] as const;
  await fleet.broker(1).stop();
  for (const [text, topicId] of corruption) await flip(folder, 1, text, topicId);
  await fleet.broker(1).start();

  const missing: string[] = [];
  const listed = async () =>
    (await client.admin.groups.list({ lag: true, onMissing: ({ reason }) => missing.push(reason) })).map(
      (each) => each.groupId,
    );
  const partial = await listed();
  assert.ok(partial.length > 0 && !partial.includes('group-0'), partial.join());
  assert.equal(missing.length, 1);
  using stubs = stubsOf(`http://${fleet.brokers[0]}`);
  assert.equal((await stubs.ListGroups({ allowMissing: true })).missing.length, 1);
  await assert.rejects(stubs.ListGroups({}), /UNAVAILABLE: the coordinator of __groups-\d+ .* partition repair/);
  const { code, out, err } = await commandsFor(fleet.url).execute(['group', 'list']);
  assert.deepEqual([code, out.includes(partial[0] as string)], [0, true]);
  assert.match(err, /lacks the groups of __groups-\d+: .* run fleetmq partition repair __groups/);

  const listing = await commandsFor(fleet.url).execute(['txn', 'list']);
  assert.equal(listing.code, 0);
  assert.match(listing.err, /lacks the transactional IDs of __transactions-\d+: .* run fleetmq partition repair/);

  await using _mail = work('mail');
  await using _invoices = work('invoices');
  await untilFailed(fleet, 1, 'mail');
  assert.ok(!done.includes('third mail'));
  for (const name of ['__groups', '__transactions', '__queues~state', 'mail']) {
    const { code, rows } = await repair(fleet, name, '--unsafe-lose-records');
    assert.deepEqual([name, code, rows.length], [name, 0, 1]);
    await untilFailed(fleet, 0, name);
  }
  assert.deepEqual([await listed(), missing.length], [groups, 1]);
  await transact();
  const invoices = client.queue('invoices');
  await invoices.add('next invoice');
  await waitFor('the jobs', () => done.includes('third mail') && done.includes('next invoice'), patiently);
  assert.deepEqual(done.filter((value) => value.endsWith('mail')).sort(), ['first mail', 'third mail']);
});
