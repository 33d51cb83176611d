/** `client.append` on a cluster, through a gateway and directly, and with responses that get lost. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { codec, connect, headerText, OffsetConflictError } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1 });
const direct = await connect({ brokers: fleet.brokers });
after(async () => {
  await direct.close();
  await fleet[Symbol.asyncDispose]();
});
const { admin } = fleet.client;

let topics = 0;
async function newTopic(config = {}) {
  await admin.topics.create(`t${++topics}`, { partitions: 1, config });
  return `t${topics}`;
}

const read = (topic) =>
  Array.fromAsync(fleet.client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string }));
const valuesOf = async (topic) => (await read(topic)).map(({ value }) => value);

for (const [route, client] of Object.entries({ gateway: fleet.client, direct })) {
  const append = (topic, expectedOffset, value, options = {}) =>
    client.append(topic, 0, [{ value }], { expectedOffset, ...options });

  describe(route, () => {
    test('writes one batch at the expected offset, and returns the next expected offset', async () => {
      const topic = await newTopic();
      const records = [{ key: 'k', value: { n: 1 }, headers: { by: 'me' }, timestamp: 5 }, { value: null }];
      const receipt = await client.append(topic, 0, records, { expectedOffset: 0, value: codec.json() });
      assert.deepEqual([receipt.offset, receipt.nextOffset], [0, 2]);
      const conflict = await append(topic, 1, 'late').catch((error) => error);
      assert.ok(conflict instanceof OffsetConflictError);
      assert.deepEqual([conflict.code, conflict.nextOffset, conflict.outcomeUnknown], ['OFFSET_CONFLICT', 2, false]);
      await assert.rejects(append(topic, 3, 'early'), { code: 'OFFSET_OUT_OF_RANGE' });
      await Promise.all(['a', 'b', 'c', 'd', 'e', 'f', 'g'].map((value, index) => append(topic, 2 + index, value)));
      assert.deepEqual(await valuesOf(topic), ['{"n":1}', null, ...'abcdefg']);
      const [first] = await read(topic);
      assert.deepEqual([headerText(first, 'by'), first.timestampMs, first.topicId], ['me', 5, receipt.topicId]);
    });

    test('a transaction marker occupies an offset', async () => {
      const topic = await newTopic();
      await using producer = client.transactionalProducer({ transactionalId: topic });
      await producer.transaction((transaction) => transaction.send(topic, 'a'));
      await assert.rejects(append(topic, 1, 'b'), { code: 'OFFSET_CONFLICT', nextOffset: 2 });
    });

    test('a recreated topic refuses the old topic ID, and accepts an append without one', async () => {
      const topic = await newTopic();
      const { topicId } = await append(topic, 0, 'old');
      await admin.topics.delete(topic);
      await admin.topics.create(topic, { partitions: 1 });
      await append(topic, 0, 'new');
      await assert.rejects(append(topic, 1, 'stale', { topicId }), { code: 'TOPIC_NOT_FOUND', message: /recreated/ });
      assert.deepEqual(await valuesOf(topic), ['new']);
    });

    test('refuses bad input and writes nothing', async () => {
      const topic = await newTopic({ 'max.message.bytes': '2048' });
      const at0 = { expectedOffset: 0 };
      for (const [args, code, message] of [
        [[topic, 0, [{ value: 'a' }], {}], 'INVALID_REQUEST', /expectedOffset is undefined/],
        [[topic, 0, [{ value: 'a' }], { expectedOffset: 0n }], 'INVALID_REQUEST', /expectedOffset is 0n/],
        [[topic, 0, [], at0], 'INVALID_REQUEST', /1 to 100,000 records/],
        [[topic, 0, [{ value: 'a' }, 'b'], at0], 'INVALID_REQUEST', /records\[1\]: .* expected an object with a value/],
        [[topic, 0, [{ value: 'a' }, { value: 'b'.repeat(4096) }], at0], 'RECORD_TOO_LARGE', /max.message.bytes/],
        [[topic, 1, [{ value: 'a' }], at0], 'PARTITION_NOT_FOUND', /partition/],
        [['absent', 0, [{ value: 'a' }], at0], 'TOPIC_NOT_FOUND', /absent/],
        [[topic, 0, [{ value: 'a' }], { ...at0, signal: AbortSignal.abort() }], 'CANCELLED', /cancelled/],
      ]) {
        await assert.rejects(client.append(...args), { code, message });
      }
      assert.deepEqual(await valuesOf(topic), []);
    });
  });
}

/** Connects a client whose first Append is handled by `intercept`, which can send it, and then fails like a network. */
function connectLosing(intercept) {
  let isFirst = true;
  const lossy = async (url, init) => {
    if (!String(url).endsWith('/Append') || !isFirst) return fetch(url, init);
    isFirst = false;
    await intercept(async () => (await fetch(url, { ...init, signal: null })).arrayBuffer());
    throw new TypeError('fetch failed');
  };
  return connectWeb({ url: fleet.url, fetch: lossy });
}

test('P27: a retry gets its first result although others have written since', async () => {
  const topic = await newTopic();
  await using client = await connectLosing(async (send) => {
    await send();
    await direct.append(topic, 0, [{ value: 'other' }], { expectedOffset: 1 });
  });
  assert.equal((await client.append(topic, 0, [{ value: 'mine' }], { expectedOffset: 0 })).nextOffset, 1);
  assert.deepEqual(await valuesOf(topic), ['mine', 'other']);
});

test('P27: an offset past the end has an unknown outcome while a delayed attempt can still land', async () => {
  const topic = await newTopic();
  const delayed = [];
  await using client = await connectLosing((send) => void delayed.push(send));
  const early = client.append(topic, 0, [{ value: 'delayed' }], { expectedOffset: 1 });
  await assert.rejects(early, { code: 'OFFSET_OUT_OF_RANGE', outcomeUnknown: true });
  await direct.append(topic, 0, [{ value: 'other' }], { expectedOffset: 0 });
  await delayed[0]();
  // The next append must not be taken for a retry of the one that the client gave up on.
  await assert.rejects(client.append(topic, 0, [{ value: 'next' }], { expectedOffset: 1 }), { nextOffset: 2 });
  assert.deepEqual(await valuesOf(topic), ['other', 'delayed']);
});

test('closing the client waits for its appends, and refuses new ones', async () => {
  const topic = await newTopic();
  const client = await connect({ url: fleet.url });
  const append = (expectedOffset) => client.append(topic, 0, [{ value: 'a' }], { expectedOffset });
  await Promise.all([append(0), append(1), client.close()]);
  await assert.rejects(append(2), { code: 'CANCELLED' });
});
