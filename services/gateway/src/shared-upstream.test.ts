import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  ConsumerService,
  FetchResponseSchema,
  IsolationLevel,
  SubscribeRequestSchema,
} from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { createLaneTransport } from '@fleetmq/rpc';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { record, startBench, texts } from './testing/gateway-bench.ts';

const bench = await startBench({ 'subscription-buffer-bytes': 65_536 });
after(() => bench[Symbol.asyncDispose]());
const { cluster } = bench;

let topics = 0;
/** A partition with the record "0" on broker 1, and subscribers that leave at the end of the test. */
async function newPartition() {
  const topicPartition = { topic: `shared-${topics++}`, partition: 0 };
  cluster.createTopic(topicPartition.topic, [1]);
  await bench.settled();
  const append = (text: string) => cluster.logs.append(topicPartition, [record(text)]);
  append('0');
  const leaving = new AbortController();
  const upstreams = () =>
    [1, 2]
      .flatMap((id) => cluster.broker(id).calls)
      .filter(({ method, context }) => method === 'Subscribe' && !context.signal.aborted);
  const subscribe = async (init = {}, transport = bench.transport) => {
    const request = create(SubscribeRequestSchema, { partitions: [{ topicPartition }], ...init });
    const bytes = toBinary(SubscribeRequestSchema, request);
    const stream = transport.rawServerStream(ConsumerService.method.subscribe, bytes, { signal: leaving.signal });
    const next = async () => fromBinary(FetchResponseSchema, (await stream.next()).value).partitions;
    const read = async (count: number) => {
      const seen: string[] = [];
      while (seen.length < count) seen.push(...texts(await next()));
      return seen;
    };
    assert.deepEqual(await read(1), ['0']);
    return { next, read, leave: () => stream.return() };
  };
  const untilUpstreams = (count: number) => waitFor(`${count} upstreams`, () => upstreams().length === count);
  return {
    topicPartition,
    append,
    upstreams,
    untilUpstreams,
    subscribe,
    subscribeMany: (count: number) => Promise.all(Array.from({ length: count }, () => subscribe())),
    async [Symbol.asyncDispose]() {
      leaving.abort();
      await untilUpstreams(0);
      for (const id of [1, 2]) cluster.broker(id).calls.length = 0;
    },
  };
}

test('subscribers at the tail share one upstream, which sends each record once', async () => {
  await using partition = await newPartition();
  const subscribers = await partition.subscribeMany(20);
  await partition.untilUpstreams(1);
  const pushed = cluster.broker(1).pushed;
  for (let i = 1; i <= 5; i++) {
    partition.append(`${i}`);
    for (const { read } of subscribers) assert.deepEqual(await read(1), [`${i}`]);
    // The last subscriber opened the shared stream, which continues without it.
    await subscribers.pop().leave();
  }
  assert.equal(cluster.broker(1).pushed - pushed, 5);
});

test('subscribers with different settings do not share', async () => {
  await using partition = await newPartition();
  const settings = [{}, { isolationLevel: IsolationLevel.READ_UNCOMMITTED }, { acceptedCodecs: [1] }, { maxBytes: 99 }];
  const subscribers = await Promise.all([...settings, ...settings].map((init) => partition.subscribe(init)));
  await partition.untilUpstreams(settings.length);
  partition.append('1');
  for (const { read } of subscribers) assert.deepEqual(await read(1), ['1']);
  assert.equal(partition.upstreams().length, settings.length);
});

test('a stalled subscriber delays nobody, and continues on its own upstream without a gap', async () => {
  await using partition = await newPartition();
  await using narrow = createLaneTransport({
    baseUrl: bench.url,
    limits: { receiveBufferBytes: 0 },
    windows: { streamBytes: 65_535 },
  });
  const stalled = await partition.subscribe({}, narrow);
  const fast = await partition.subscribe();
  await partition.untilUpstreams(1);
  const values = Array.from({ length: 30 }, (_, i) => `${i}`.padEnd(40_000));
  for (const value of values) {
    partition.append(value);
    assert.ok((await fast.read(1))[0] === value);
  }
  assert.ok((await stalled.read(values.length)).join() === values.join());
  assert.equal(partition.upstreams().length, 2);
});

test('subscribers follow a new leader, and share again there', async () => {
  await using partition = await newPartition();
  const subscribers = await partition.subscribeMany(5);
  cluster.move(partition.topicPartition, 2, 'late');
  partition.append('1');
  cluster.announce(partition.topicPartition);
  for (const { read } of subscribers) assert.deepEqual(await read(1), ['1']);
  const atNewLeader = () => cluster.broker(2).calls.filter(({ context }) => !context.signal.aborted);
  await waitFor('one upstream', () => atNewLeader().length === 1);
  cluster.broker(1).calls.length = 0;
});

test('each subscriber gets an error from its own upstream', async () => {
  await using partition = await newPartition();
  const subscribers = await partition.subscribeMany(3);
  await partition.untilUpstreams(1);
  cluster.logs.setStart(partition.topicPartition, 2);
  partition.append('1');
  for (const { next } of subscribers) assert.equal((await next())[0].errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
  assert.equal(cluster.broker(1).calls.length, 3 + 2);
  cluster.broker(1).calls.length = 0;
});
