/** Options and arguments as plain JavaScript may pass them: a mistake is refused with its name. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { connect } from '../node.ts';
import { fill, numbers, readAll } from '../testing/consumer.ts';
import { FakeCluster } from '../testing/fake-cluster.ts';

const cluster = await FakeCluster.start({ topics: { t: 1 } });
const client = await connect({ url: cluster.url });
after(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
});
await fill(client, 't', numbers(0, 3));

const ref = { topic: 't', partition: 0 };
const refused = (message: RegExp) => ({ name: 'DomainError', message });

test('an invalid option is refused with its name, with and without a group', () => {
  const cases = [
    [{ group: undefined, groupId: 'g' }, /"groupId": did you mean group/],
    [{ requestTimeout: 5 }, /did you mean requestTimeoutMs/],
    [{ fromBeginning: true }, /"fromBeginning": did you mean from/],
    [{ maxBites: 5 }, /did you mean maxBytes/],
    [{ maxBytes: '5' }, /maxBytes is "5"/],
    [{ topic: ['t'] }, /topic is \["t"\]/],
    [{ topic: undefined, topics: ['t', 5] }, /topics is \["t", 5\]/],
    [{ from: 'beginning' }, /^from: /],
    [{ from: -1 }, /^from: /],
    [{ until: 5n }, /until is 5n/],
    [{ value: JSON.parse }, /value is a function, expected a codec/],
    [{ verify: 'false' }, /verify is "false"/],
    [{ signal: new AbortController() }, /signal is .*expected an AbortSignal/],
    [{ onUnreadable: 'ignore' }, /onUnreadable is "ignore"/],
  ];
  for (const group of [undefined, 'g']) {
    for (const [options, message] of cases) {
      assert.throws(() => client.consumer({ group, topic: 't', ...options }), refused(message));
    }
  }
});

test('until is an offset, a Date or a count', async () => {
  for (const until of [undefined, 'end', 0, 5, new Date(), { count: 0 }])
    await client.consumer({ topic: 't', until }).close();
  for (const until of [-1, 1.5])
    assert.throws(() => client.consumer({ topic: 't', until }), { code: 'OFFSET_OUT_OF_RANGE' });
  for (const until of [new Date('x'), { count: -1 }, { count: 0.5 }]) {
    assert.throws(() => client.consumer({ topic: 't', until }), { code: 'INVALID_REQUEST', message: /^until/ });
  }
});

test('an unclear subscription or assignment is refused', () => {
  const cases = [
    [{ topics: /^t/ }, /a pattern needs a group/],
    [{ group: 5, topic: 't' }, /group is 5/],
    [{ group: 'g', topic: 't', instanceId: 7 }, /instanceId is 7/],
    [{ group: 'g', topic: 't', topics: ['u'] }, /exactly one of topic and topics/],
    [{ group: 'g', topic: 't', assignment: [ref] }, /the group assigns the partitions/],
    [{ assignment: ref }, /assignment is an object/],
    [{ assignment: [{ topic: 't' }] }, /assignment\[0\].partition is undefined/],
    [{ assignment: [{ ...ref, offset: 2 }] }, /"offset": use from/],
    [{ assignment: [ref, ref] }, /lists t-0 twice/],
  ];
  for (const [options, message] of cases) assert.throws(() => client.consumer(options), refused(message));
});

test('an invalid argument is refused with its name, and leaves the consumer usable', async () => {
  const consumer = client.consumer({ group: 'g', topic: 't', from: 'earliest', until: 'end' });
  const eachRecord = () => undefined;
  const cases = [
    [() => consumer.pause('t'), /partitions is "t"/],
    [() => consumer.resume([{ topic: 't', partitions: [0] }]), /partitions\[0\].partition is undefined/],
    [() => consumer.position(ref), /topic is an object/],
    [() => consumer.lag('t'), /partition is undefined/],
    [() => consumer.seek({ ...ref, offset: 1 }), /^position: /],
    [() => consumer.seek(ref, 0, { timeout: 5 }), /did you mean timeoutMs/],
    [() => consumer.commit({ ...ref, offset: 1 }), /offsets is an object/],
    [() => consumer.commit([{ ...ref, offset: null }]), /offsets\[0\].offset is null/],
    [() => consumer.on('error', eachRecord), /event is "error"/],
    [() => consumer.on('lag'), /listener is undefined/],
    [() => consumer.close(5000), /close\(\) was given 5000/],
    [() => consumer.run(eachRecord), /as in run\(\{ eachRecord \}\)/],
    [() => consumer.run({ eachRecord, byKey: 'no' }), /byKey is "no"/],
    [() => consumer.run({ eachRecord, retry: 3 }), /retry was given 3/],
    [() => consumer.run({ eachRecord, retry: { retries: 2 } }), /"retries": did you mean attempts/],
  ];
  for (const [call, message] of cases) await assert.rejects(async () => await call(), refused(message));
  assert.equal((await Array.fromAsync(consumer)).length, 3);
});

test('absent options and partitions with other properties are accepted', async () => {
  const options = { from: 1, until: 'end', group: undefined, signal: null };
  assert.deepEqual(await readAll(client, { ...options, assignment: [{ ...ref, from: undefined }] }), ['v1', 'v2']);
  assert.deepEqual(await readAll(client, { ...options, assignment: [{ ...ref, from: 2 }] }), ['v2']);
  await using consumer = client.consumer({ topic: 't', from: 'earliest' });
  const records = consumer[Symbol.asyncIterator]();
  await consumer.seek((await records.next()).value, 'earliest');
  assert.equal((await records.next()).value.offset, 0);
});
