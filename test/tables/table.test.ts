/** `client.table` on a cluster, through a gateway and directly. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { codec, connect, InvalidRecordError, partitionOfKey } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { SkippingClock } from '../../packages/client/src/testing/deadlines.ts';

const fleet = await startFleet({ controllers: 1, settings: { broker: { 'broker.compaction-check-ms': 100 } } });
const direct = await connect({ brokers: fleet.brokers });
after(async () => {
  await direct.close();
  await fleet[Symbol.asyncDispose]();
});
const { admin } = fleet.client;
const json = { value: codec.json() };
const failing = { ...json, onInvalid: assert.fail };
const producer = fleet.client.producer(json);
const increment = (count = 0) => count + 1;

let topics = 0;
async function newTopic(partitions = 1, config = {}, name = `t${++topics}`) {
  await admin.topics.create(name, { partitions, config: { 'cleanup.policy': 'compact', ...config } });
  return name;
}

const put = (topic, values) => producer.send(Object.entries(values).map(([key, value]) => ({ topic, key, value })));
const contentsOf = (table) => Object.fromEntries(table);
const recordsOf = (topic) =>
  Array.fromAsync(direct.consumer({ topic, from: 'earliest', until: 'end', key: codec.string }));

function changesOf(table) {
  const changes = [];
  table.on('change', ({ key, previous, value }) => changes.push(`${key}: ${previous} -> ${value}`));
  return changes;
}

for (const [route, client] of Object.entries({ gateway: fleet.client, direct })) {
  describe(route, () => {
    test('loads, follows and writes to the partitions that a producer uses', async () => {
      const topic = await newTopic(3);
      await put(topic, { a: 1, b: 2, c: 3 });
      await put(topic, { b: null });
      await using table = await client.table(topic, json);
      assert.deepEqual([contentsOf(table), table.size, table.has('b')], [{ a: 1, c: 3 }, 2, false]);
      const changes = changesOf(table);
      await put(topic, { a: 4 });
      await table.sync();
      await table.set('d', 5);
      assert.equal(table.get('d'), 5);
      await table.delete('c');
      assert.equal(table.has('c'), false);
      assert.deepEqual([await table.update('a', increment), table.get('a')], [5, 5]);
      assert.deepEqual(changes, ['a: 1 -> 4', 'd: undefined -> 5', 'c: 3 -> undefined', 'a: 4 -> 5']);
      for (const { keyBytes, partition } of await recordsOf(topic))
        assert.equal(partition, partitionOfKey(keyBytes, 3));
    });

    test('calls in one process keep their order and never conflict, and closing waits for them', async () => {
      const table = await client.table(await newTopic(), json);
      let calls = 0;
      const counted = (count) => ++calls && increment(count);
      const updates = Array.from({ length: 2000 }, () => table.update('n', counted));
      const rest = [table.set('n', 0), table.update('n', counted), table.close()];
      assert.deepEqual(
        await Promise.all(updates),
        Array.from(updates, (_, index) => index + 1),
      );
      await Promise.all(rest);
      assert.deepEqual([table.get('n'), calls], [1, 2001]);
      await assert.rejects(table.set('n', 2), { code: 'CANCELLED' });
    });

    test('reads only committed transactions, and an update waits for an open one', async () => {
      const topic = await newTopic();
      await using transactions = client.transactionalProducer({ transactionalId: topic, ...json });
      const aborting = transactions.transaction(async (transaction) => {
        await transaction.send(topic, 100, { key: 'aborted' });
        throw new Error('on purpose');
      });
      await assert.rejects(aborting, /on purpose/);
      const { table, updated } = await transactions.transaction(async (transaction) => {
        await transaction.send(topic, 10, { key: 'n' });
        const table = await client.table(topic, json);
        assert.equal(table.size, 0);
        await assert.rejects(table.sync({ timeoutMs: 200 }), { code: 'TIMEOUT' });
        return { table, updated: table.update('n', increment) };
      });
      assert.deepEqual([await updated, contentsOf(table)], [11, { n: 11 }]);
      await table.close();
    });

    test('an update never sees a value that was deleted with its records or its topic', async () => {
      const topic = await newTopic();
      await using table = await client.table(topic, json);
      const deleteRecords = async () => {
        const [{ offset }] = await admin.listOffsets(topic, 'latest');
        await admin.deleteRecords([{ topic, partition: 0, beforeOffset: offset }]);
        return offset;
      };
      const recreate = () => admin.topics.delete(topic).then(() => newTopic(1, {}, topic));
      const ifAbsent = (count) => (count === undefined ? 1 : undefined);
      // A broker can learn of the new topic after the gateway has confirmed it.
      for (const wipe of client === direct ? [deleteRecords] : [deleteRecords, recreate]) {
        for (const updater of [increment, ifAbsent, (count) => ifAbsent(count) ?? assert.fail('stale')]) {
          await table.set('n', 10);
          await wipe();
          assert.deepEqual([await table.update('n', updater), table.get('n')], [1, 1]);
        }
      }
      const expectedOffset = await deleteRecords();
      const derived = client.append(topic, 0, [{ key: 'n', value: '2' }], { expectedOffset, retainedOffset: 0 });
      await assert.rejects(derived, { code: 'OFFSET_OUT_OF_RANGE', outcomeUnknown: false });
    });

    test('reloads a recreated topic, and reports the difference', async () => {
      const topic = await newTopic(2);
      await put(topic, { gone: 1, kept: 2 });
      await using table = await client.table(topic, json);
      const changes = changesOf(table);
      await admin.topics.delete(topic);
      await newTopic(2, {}, topic);
      assert.equal(await table.update('kept', increment), 1);
      assert.deepEqual(contentsOf(table), { kept: 1 });
      assert.deepEqual(changes.toSorted(), ['gone: 1 -> undefined', 'kept: 2 -> undefined', 'kept: undefined -> 1']);
    });
  });
}

test('becomes ready while the topic is being written', async () => {
  const topic = await newTopic(2);
  let written = 0;
  let isBusy = true;
  const writing = Array.from({ length: 8 }, async () => {
    while (isBusy) await put(topic, { [`k${written++}`]: 1 });
  });
  await waitFor('some writes', () => written > 100);
  await using table = await direct.table(topic, json);
  isBusy = false;
  assert.ok(table.size > 90);
  await Promise.all(writing);
});

test('of many writers that create a key, exactly one does', async () => {
  const topic = await newTopic();
  await using first = await direct.table(topic, json);
  await using second = await fleet.client.table(topic, json);
  const results = await Promise.all([first, second, first, second].map((table, n) => table.create('lock', n)));
  assert.equal(results.filter(Boolean).length, 1);
  assert.deepEqual([first.get('lock'), second.get('lock')], Array(2).fill(results.indexOf(true)));
  assert.equal((await recordsOf(topic)).length, 1);
  await first.delete('lock');
  assert.equal(await second.create('lock', 0), true);
  assert.equal(await first.create('lock', 0), false);
  assert.deepEqual(await Promise.all([first.update('lock', () => null), first.create('lock', 7)]), [undefined, true]);
  await assert.rejects(first.create('other', 1, { own: 1 }), /does not accept "own"/);
});

test('warns if a load reads far more than it keeps', async (t) => {
  const warn = t.mock.method(console, 'warn', () => {});
  await using plain = direct.producer({ compression: 'none' });
  for (const [keys, warnings] of [
    [50, 0],
    [2, 1],
  ]) {
    const topic = await newTopic();
    await plain.send(
      Array.from({ length: 50 }, (_, n) => ({ topic, key: String(n % keys), value: 'x'.repeat(100_000) })),
    );
    await using _ = await direct.table(topic);
    assert.equal(warn.mock.callCount(), warnings);
  }
  assert.match(warn.mock.calls[0].arguments[0], /read 5 MiB for 2 keys.*max\.compaction\.lag\.ms/);
});

test('forgets the keys whose records were deleted', async () => {
  const topic = await newTopic(1, { 'cleanup.policy': 'compact,delete' });
  await put(topic, { old: 1, recent: 2 });
  await using table = await direct.table(topic, json);
  const changes = changesOf(table);
  await admin.deleteRecords([{ topic, partition: 0, beforeOffset: 1 }]);
  await table.sync();
  assert.deepEqual([contentsOf(table), changes], [{ recent: 2 }, ['old: 1 -> undefined']]);
});

test('a key of a busy table expires as a change, and a key that is rewritten stays', async () => {
  const config = { 'cleanup.policy': 'compact,delete', 'retention.ms': '1h' };
  await using own = await startFleet({ controllers: 1, brokers: 1, topics: { sessions: { config } } });
  await using table = await own.client.table('sessions', json);
  await table.set('old', 1);
  await table.set('renewed', 1);
  own.clock.advance(50 * 60_000);
  await table.update('renewed', increment);
  const changes = changesOf(table);
  own.clock.advance(11 * 60_000);
  await waitFor('the expiry', () => changes.length > 0);
  await using fresh = await own.client.table('sessions', json);
  assert.deepEqual(
    [changes, contentsOf(table), contentsOf(fresh)],
    [['old: 1 -> undefined'], { renewed: 2 }, { renewed: 2 }],
  );
});

test('a short lifetime does not wait for the retention check', async () => {
  const topics = { locks: { config: { 'cleanup.policy': 'compact,delete', 'retention.ms': '200' } } };
  const settings = { broker: { 'broker.retention-check-ms': '1h' } };
  await using own = await startFleet({ controllers: 1, brokers: 1, topics, settings });
  await using table = await own.client.table('locks', json);
  await table.set('a', 1);
  await waitFor('the expiry', () => table.sync().then(() => table.size === 0));
});

test('one record that is refused does not fail the others in its batch', async () => {
  await using table = await direct.table(await newTopic(1, { 'max.message.bytes': '2048' }), json);
  const results = await Promise.allSettled([table.set('a', 1), table.set('b', 'x'.repeat(3000)), table.set('c', 3)]);
  assert.deepEqual(
    results.map(({ reason }) => reason?.code),
    [undefined, 'RECORD_TOO_LARGE', undefined],
  );
  assert.deepEqual(contentsOf(table), { a: 1, c: 3 });
});

test('refuses other topics and bad arguments', async () => {
  await assert.rejects(direct.table(await newTopic(1, { 'cleanup.policy': 'delete' })), /needs a compacted topic/);
  await assert.rejects(direct.table('absent'), { code: 'TOPIC_NOT_FOUND' });
  const topic = await newTopic();
  await assert.rejects(direct.table(topic, { maxbytes: 1 }), /did you mean maxBytes/);
  await assert.rejects(direct.table(topic, { signal: AbortSignal.abort() }), { code: 'CANCELLED' });
  await using table = await direct.table(topic, json);
  await assert.rejects(table.set('a', undefined), /use delete\(\)/);
  for (const options of [
    { transaction: { send() {} } },
    { tx: { commitOffsets() {} }, own: 1 },
    { ttl: 1000 },
    { previousSeq: 0 },
  ]) {
    const writes = [table.set('a', 1, options), table.update('a', increment, options), table.delete('a', options)];
    await Promise.all(writes.map((write) => assert.rejects(write, /does not accept/)));
  }
  await assert.rejects(table.set(undefined, 1), /key is undefined/);
  await assert.rejects(
    table.update('a', async () => 1),
    /must be synchronous/,
  );
  assert.deepEqual(await recordsOf(topic), []);
});

test('skips unusable records with a warning, and does not update a value that it could not read', async ({ mock }) => {
  const warn = mock.method(console, 'warn', () => undefined).mock;
  const topic = await newTopic();
  await using running = await direct.table(topic, json);
  await put(topic, { a: 1, b: 2 });
  await direct.append(topic, 0, [{ value: '3' }, { key: 'b', value: '{' }], { expectedOffset: 2 });
  await using fresh = await direct.table(topic, json);
  for (const table of [running, fresh]) {
    await assert.rejects(table.update('b', increment), /cannot be updated: set\(\) or delete/);
    assert.deepEqual(contentsOf(table), { a: 1 });
  }
  assert.equal(warn.callCount(), 2);
  await running.set('b', 5);
  assert.equal(await fresh.update('b', increment), 6);
});

test('a record that it cannot use stops the table if onInvalid throws', async () => {
  const topic = await newTopic();
  await using table = await direct.table(topic, failing);
  const stopped = new Promise((resolve) => table.on('error', resolve));
  await producer.send(topic, 1);
  await put(topic, { a: 1 });
  assert.ok((await stopped) instanceof InvalidRecordError);
  assert.throws(() => table.get('a'), /offset 0 of .* has no key/);
  await assert.rejects(direct.table(topic, failing), InvalidRecordError);
  const onInvalid = () => undefined;
  await using lenient = await direct.table(topic, { ...json, onInvalid });
  assert.deepEqual(contentsOf(lenient), { a: 1 });
  await assert.rejects(direct.table(topic, { ...json, onInvalid, maxBytes: 100 }), { code: 'LIMIT_EXCEEDED' });
});

test('a table with records cannot get more partitions', async () => {
  const topic = await newTopic(2);
  await admin.topics.addPartitions(topic, 3);
  await producer.send(topic, 1, { key: 'k', partition: 2 });
  for (const validateOnly of [true, false]) {
    const refusal = { code: 'INVALID_REQUEST', message: /is compacted.*copy the records/ };
    await assert.rejects(admin.topics.addPartitions(topic, 4, { validateOnly }), refusal);
  }
  assert.equal((await admin.topics.describe(topic)).topic.partitions.length, 3);
});

test('after partitions are added by force, a key that would move is refused until the partitioner is pinned', async () => {
  const topic = await newTopic(1);
  const [moved, added] = [...'abcdefgh'].filter((key) => partitionOfKey(codec.string.encode(key), 2) === 1);
  await using table = await fleet.client.table(topic, json);
  await table.set(moved, 1);
  await admin.topics.addPartitions(topic, 2, { force: true });
  await producer.send(topic, 7, { key: added, partition: 1 });
  await table.sync();
  assert.deepEqual(contentsOf(table), { [moved]: 1, [added]: 7 });
  await assert.rejects(table.update(moved, increment), /the partitioner that wrote the key, or delete/);
  await using pinned = await direct.table(topic, { ...json, partitioner: ({ key }) => key && partitionOfKey(key, 1) });
  assert.equal(await pinned.update(moved, increment), 2);
  await pinned.delete(added);
  await pinned.set(added, 8);
  assert.deepEqual(contentsOf(pinned), { [moved]: 2, [added]: 8 });
});

test('a table that has not noticed new partitions cannot overwrite an update in them', async () => {
  const topic = await newTopic(1);
  const key = [...'abcdefgh'].find((each) => partitionOfKey(codec.string.encode(each), 2) === 1);
  await using early = await fleet.client.table(topic, json);
  await admin.topics.addPartitions(topic, 2);
  await using late = await direct.table(topic, json);
  assert.equal(await late.update(key, increment), 1);
  await assert.rejects(early.update(key, increment), { code: 'PARTITIONS_CHANGED', outcomeUnknown: false });
  assert.equal(await early.update(key, increment), 2);
});

test('a key in two partitions is absent from every table until it is deleted and written again', async () => {
  const topic = await newTopic(2);
  await producer.send([0, 1].map((partition) => ({ topic, partition, key: 'k', value: partition })));
  await assert.rejects(direct.table(topic, failing), /murmur2_random/);
  const invalid = [];
  const onInvalid = ({ keyBytes }) => invalid.push(codec.string.decode(keyBytes));
  await using repairing = await direct.table(topic, { ...json, onInvalid });
  assert.deepEqual([invalid, repairing.size], [['k'], 0]);
  await assert.rejects(repairing.update('k', increment), { code: 'INVALID_CONFIG' });
  await repairing.delete('k');
  await repairing.set('k', 5);
  await using strict = await direct.table(topic, failing);
  assert.deepEqual([invalid, contentsOf(strict)], [['k'], { k: 5 }]);
});

/** Opens a table whose subscription can be cut, and whose other calls pass through `onCall`. */
async function openCuttable(topic, onCall = () => undefined, options = {}) {
  let line = new AbortController();
  const cuttable = async (url, init) => {
    if (String(url).endsWith('/Subscribe')) {
      return fetch(url, { ...init, signal: AbortSignal.any([init.signal, line.signal]) });
    }
    await onCall(String(url).split('/').at(-1));
    return fetch(url, init);
  };
  const client = await connectWeb({ url: fleet.url, fetch: cuttable, ...options });
  return {
    table: await client.table(topic, failing),
    cut: () => line.abort(new TypeError('fetch failed')),
    mend() {
      line = new AbortController();
    },
    [Symbol.asyncDispose]: () => client.close(),
  };
}

test('an update that writes nothing, or throws, has still seen the newest value', async () => {
  const topic = await newTopic();
  let onCall = () => undefined;
  await using opened = await openCuttable(topic, (name) => onCall(name));
  const { table, cut, mend } = opened;
  for (const [value, updater] of [
    [1, (current) => (current === 1 ? 'saw it' : undefined)],
    [2, (current) => (current === 2 ? 'saw it' : assert.fail('stale'))],
  ]) {
    cut();
    await put(topic, { a: value });
    onCall = (name) => name === 'ListOffsets' && mend();
    assert.equal(await table.update('a', updater), 'saw it');
  }
});

test('an update that never wins fails without an unknown outcome', async () => {
  const topic = await newTopic();
  const clock = new SkippingClock();
  let appends = 0;
  const compete = (name) => {
    if (name !== 'Append') return;
    if (++appends === 3) clock.skip(600_000);
    return put(topic, { rival: 1 });
  };
  await using opened = await openCuttable(topic, compete, { clock });
  const failure = await opened.table.update('a', increment, { timeoutMs: 600_000 }).catch((error) => error);
  assert.deepEqual([failure.code, failure.outcomeUnknown], ['OFFSET_CONFLICT', false]);
  assert.equal(opened.table.has('a'), false);
});

test('an update that an outage has delayed does not fail for a conflict with its own table', async () => {
  const topic = await newTopic();
  let onCall = () => undefined;
  const clock = new SkippingClock();
  await using opened = await openCuttable(topic, (name) => onCall(name), { clock });
  await using observer = await direct.table(topic, json);
  opened.cut();
  const abandoning = new AbortController();
  observer.on('change', () => abandoning.abort());
  await assert.rejects(opened.table.update('a', increment, { signal: abandoning.signal }), { outcomeUnknown: true });

  onCall = (name) => {
    if (name !== 'Append') return;
    clock.skip(540_000);
    onCall = () => undefined;
    opened.mend();
  };
  assert.equal(await opened.table.update('a', increment, { timeoutMs: 600_000 }), 2);
});

test('a write that is in flight when its table stops fails with the reason', async () => {
  const topic = await newTopic();
  const stopped = Promise.withResolvers();
  await using opened = await openCuttable(topic, (name) => name === 'Append' && stopped.promise);
  opened.table.on('error', stopped.resolve);
  const refused = assert.rejects(opened.table.set('a', 1), /has no key/);
  await producer.send(topic, 1);
  await refused;
});

test('reloads after missing a tombstone', async () => {
  const topic = await newTopic(1, { 'segment.bytes': '4096', 'delete.retention.ms': '1500' });
  await put(topic, { deleted: 1, kept: 2 });
  await using opened = await openCuttable(topic);
  const { table, cut, mend } = opened;
  const changes = changesOf(table);
  cut();
  await put(topic, { deleted: null });
  await waitFor('compaction removes the tombstone', async () => {
    await put(topic, { filler: 'x'.repeat(1000) });
    return (await recordsOf(topic)).every(({ key }) => key !== 'deleted');
  });
  await put(topic, { filler: 3 });
  mend();
  await table.sync();
  assert.deepEqual(contentsOf(table), { kept: 2, filler: 3 });
  assert.deepEqual(changes, ['deleted: 1 -> undefined', 'filler: undefined -> 3']);
});

test('reloads after records that it has not read were deleted', async () => {
  const topic = await newTopic(1, { 'cleanup.policy': 'compact,delete' });
  await put(topic, { a: 1 });
  await using opened = await openCuttable(topic);
  const { table, cut, mend } = opened;
  const changes = changesOf(table);
  cut();
  await put(topic, { unseen: 2, b: 3 });
  await admin.deleteRecords([{ topic, partition: 0, beforeOffset: 2 }]);
  mend();
  await waitFor('the reload', () => table.has('b'));
  assert.deepEqual(changes, ['a: 1 -> undefined', 'b: undefined -> 3']);
});
