import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { OffsetBoundary } from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { DomainError } from '@fleetmq/shared';
import { beforeMaxWait, longestWait, longestWaitMs } from '@fleetmq/shared/testing/long-poll';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { benchWithTopic, first, record, second, texts } from './testing/gateway-bench.ts';

const seconds = (value: number) => ({ seconds: BigInt(value) });

describe('fetching through the gateway', () => {
  test('merges the results of all leaders in request order', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.logs.append(first, [record('a'), record('b')]);
    bench.cluster.logs.append(second, [record('c')]);
    const places = [second, { topic: 'nope', partition: 0 }, first];
    const partitions = places.map((topicPartition) => ({ topicPartition, fetchOffset: 0n }));
    const answer = await bench.consumer.fetch({ partitions });
    assert.deepEqual(
      answer.partitions.map(({ topicPartition, errorCode }) => [topicPartition?.partition, errorCode]),
      [
        [1, ErrorCode.OK],
        [0, ErrorCode.TOPIC_NOT_FOUND],
        [0, ErrorCode.OK],
      ],
    );
    assert.deepEqual(texts(answer.partitions), ['c', 'a', 'b']);
    assert.equal(answer.partitions[2]?.highWatermark, 2n);
  });

  test('a long poll returns when the first leader has data, and cancels the other polls', async () => {
    await using bench = await benchWithTopic({ 'fetch-wait-ms': longestWaitMs });
    bench.cluster.logs.append(second, [record('old')]);
    const partitions = [
      { topicPartition: first, fetchOffset: 0n },
      { topicPartition: second, fetchOffset: 1n },
    ];
    const polled = bench.consumer.fetch({ partitions, maxWait: longestWait, minBytes: 1 }, beforeMaxWait());
    // Each leader is called twice: once without waiting, and once for the long poll.
    await waitFor('both poll', () => [1, 2].every((id) => bench.cluster.broker(id).calls.length === 2));
    bench.cluster.logs.append(first, [record('new')]);
    const answer = await polled;
    assert.deepEqual(texts(answer.partitions), ['new']);
    const [, quiet] = answer.partitions;
    assert.deepEqual([quiet?.errorCode, quiet?.highWatermark, quiet?.nextOffset], [ErrorCode.OK, 1n, 1n]);
    const cancelled = bench.cluster.broker(2).calls[1]?.context.signal;
    await waitFor('the other poll is cancelled', () => cancelled?.aborted === true);
  });

  test('a request-level error from the leaders fails the whole fetch', async () => {
    await using bench = await benchWithTopic();
    for (const id of [1, 2]) {
      bench.cluster.broker(id).before = () => {
        throw new DomainError('INVALID_REQUEST', 'isolation_level 7 is not known');
      };
    }
    const partitions = [first, second].map((topicPartition) => ({ topicPartition }));
    for (const read of [
      bench.consumer.fetch({ partitions }),
      bench.consumer.fetch({ partitions, maxWait: seconds(20) }),
      bench.consumer.fetchBatch({ topics: ['t'] }),
      bench.consumer.listOffsets({ partitions }),
    ]) {
      await assert.rejects(read, { code: 'INVALID_REQUEST', message: /isolation_level 7/ });
    }
  });

  test('returns an empty response when the wait expires', async () => {
    await using bench = await benchWithTopic();
    const partitions = [first, second].map((topicPartition) => ({ topicPartition, fetchOffset: 0n }));
    for (const asked of [partitions, partitions.slice(0, 1)]) {
      const answer = await bench.consumer.fetch({ partitions: asked, maxWait: { nanos: 50_000_000 } });
      assert.deepEqual(texts(answer.partitions), []);
      assert.ok(answer.partitions.every(({ errorCode }) => errorCode === ErrorCode.OK));
    }
  });

  test('returns an empty response when the gateway closes', async () => {
    await using bench = await benchWithTopic({ 'drain-ms': 10_000 });
    const polled = [[first], [first, second]].map((places) => {
      const partitions = places.map((topicPartition) => ({ topicPartition, fetchOffset: 0n }));
      return bench.consumer.fetch({ partitions, maxWait: seconds(20) });
    });
    // The second fetch has already called each leader once without waiting.
    await waitFor('both poll', () => bench.cluster.broker(1).calls.length === 3);
    const stopping = bench.gateway.stop();
    for (const { partitions } of await Promise.all(polled)) {
      assert.ok(partitions.every(({ errorCode }) => errorCode === ErrorCode.OK));
    }
    await stopping;
  });

  test('follows a leader change, and never returns NOT_LEADER', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.logs.append(first, [record('a')]);
    bench.cluster.move(first, 2, 'late');
    const fetched = bench.consumer.fetch({ partitions: [{ topicPartition: first }], maxWait: seconds(5) });
    await waitFor('the old leader is asked', () => bench.cluster.broker(1).calls.length > 0);
    bench.cluster.announce(first);
    assert.deepEqual(texts((await fetched).partitions), ['a']);

    bench.cluster.move(first, 0, 'late');
    const answer = await bench.consumer.fetch({ partitions: [{ topicPartition: first }] });
    assert.equal(answer.partitions[0]?.errorCode, ErrorCode.NOT_AVAILABLE);
    assert.equal(answer.partitions[0]?.leaderHint, '');
  });

  test('returns partial results when one leader is down', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.logs.append(second, [record('c')]);
    bench.cluster.broker(1).cable.cut();
    const partitions = [first, second].map((topicPartition) => ({ topicPartition, fetchOffset: 0n }));
    const answer = await bench.consumer.fetch({ partitions, maxWait: seconds(10) });
    assert.deepEqual(
      answer.partitions.map(({ errorCode }) => errorCode),
      [ErrorCode.NOT_AVAILABLE, ErrorCode.OK],
    );
    assert.deepEqual(texts(answer.partitions), ['c']);
  });

  test('a long poll picks up a partition that gets a leader during the wait', async () => {
    await using bench = await benchWithTopic({ 'fetch-wait-ms': longestWaitMs });
    bench.cluster.logs.append(first, [record('a')]);
    bench.cluster.move(first, 0);
    await bench.settled();
    const partitions = [first, second].map((topicPartition) => ({ topicPartition, fetchOffset: 0n }));
    const fetched = bench.consumer.fetch({ partitions, maxWait: longestWait }, beforeMaxWait());
    await waitFor('the other one is polled', () => bench.cluster.broker(2).calls.length === 2);
    bench.cluster.move(first, 1);
    assert.deepEqual(texts((await fetched).partitions), ['a']);
  });

  test('refuses a consumer that poses as a replica, and forwards out-of-range errors', async () => {
    await using bench = await benchWithTopic();
    const partitions = [{ topicPartition: first, fetchOffset: 1_000n }];
    await assert.rejects(bench.consumer.fetch({ replicaId: 2, partitions }), { code: 'UNAUTHORIZED' });
    const answer = await bench.consumer.fetch({ partitions, maxWait: seconds(10) });
    assert.equal(answer.partitions[0]?.errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
  });
});

describe('offsets and whole topics through the gateway', () => {
  test('ListOffsets and DeleteRecords are sent to each leader', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.logs.append(first, [record('a'), record('b')]);
    bench.cluster.logs.append(second, [record('c')]);
    const position = { position: { case: 'boundary', value: OffsetBoundary.LATEST } } as const;
    const ends = await bench.consumer.listOffsets({
      partitions: [second, first, { topic: 't', partition: 7 }].map((topicPartition) => ({ topicPartition, position })),
    });
    assert.deepEqual(
      ends.partitions.map(({ offset, errorCode }) => [offset, errorCode]),
      [
        [1n, ErrorCode.OK],
        [2n, ErrorCode.OK],
        [0n, ErrorCode.PARTITION_NOT_FOUND],
      ],
    );
    bench.cluster.move(first, 2, 'late');
    const deleting = bench.consumer.deleteRecords({ partitions: [{ topicPartition: first, beforeOffset: 1n }] });
    await waitFor('the old leader is asked', () =>
      bench.cluster.broker(1).calls.some(({ method }) => method === 'DeleteRecords'),
    );
    bench.cluster.announce(first);
    assert.equal((await deleting).partitions[0]?.logStartOffset, 1n);
  });

  test('FetchBatch pages through whole topics with its cursor', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.createTopic('u', [2]);
    await bench.settled();
    const expected: string[] = [];
    for (let i = 0; i < 20; i++) {
      bench.cluster.logs.append(i % 3 === 2 ? { topic: 'u', partition: 0 } : { topic: 't', partition: i % 3 }, [
        record(`${i}`),
      ]);
      expected.push(`${i}`);
    }
    const seen: string[] = [];
    let cursor: Uint8Array<ArrayBufferLike> = new Uint8Array();
    for (let calls = 0; seen.length < expected.length; calls++) {
      assert.ok(calls < 20, 'the cursor moves on');
      const answer = await bench.consumer.fetchBatch({ topics: ['t', 'u', 'nope'], cursor: new Uint8Array(cursor) });
      assert.equal(answer.partitions[0]?.errorCode, ErrorCode.TOPIC_NOT_FOUND);
      seen.push(...texts(answer.partitions));
      cursor = answer.cursor;
    }
    assert.deepEqual(seen.sort(), expected.sort());
    const rest = await bench.consumer.fetchBatch({ topics: ['t', 'u'], cursor: new Uint8Array(cursor) });
    assert.deepEqual(rest.partitions, []);
  });

  test('FetchBatch returns partial results and reports a leaderless partition immediately', async () => {
    await using bench = await benchWithTopic({ 'fetch-wait-ms': longestWaitMs });
    bench.cluster.logs.append(second, [record('c')]);
    bench.cluster.move(first, 0);
    await bench.settled();
    const ask = { topics: ['t'], maxWait: longestWait };
    const answer = await bench.consumer.fetchBatch(ask, beforeMaxWait());
    assert.deepEqual(texts(answer.partitions), ['c']);
    const { cursor, partitions } = await bench.consumer.fetchBatch({ ...ask, cursor: answer.cursor }, beforeMaxWait());
    assert.deepEqual(
      partitions.map(({ topicPartition, errorCode }) => [topicPartition?.partition, errorCode]),
      [[0, ErrorCode.NOT_AVAILABLE]],
    );
    bench.cluster.move(first, 2);
    await bench.settled();
    bench.cluster.logs.append(first, [record('a')]);
    assert.deepEqual(texts((await bench.consumer.fetchBatch({ ...ask, cursor })).partitions), ['a']);
  });

  test('FetchBatch from the latest offset returns only new records', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.logs.append(first, [record('old')]);
    const start = { position: { case: 'boundary', value: OffsetBoundary.LATEST } } as const;
    const { cursor, partitions } = await bench.consumer.fetchBatch({ topics: ['t'], start });
    assert.deepEqual(partitions, []);
    bench.cluster.logs.append(first, [record('new')]);
    assert.deepEqual(texts((await bench.consumer.fetchBatch({ topics: ['t'], start, cursor })).partitions), ['new']);
  });

  test('FetchBatch refuses a foreign cursor, or one for a topic that was re-created', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.logs.append(first, [record('a')]);
    await assert.rejects(bench.consumer.fetchBatch({ topics: ['t'], cursor: new Uint8Array(12) }), {
      code: 'INVALID_REQUEST',
    });
    const { cursor } = await bench.consumer.fetchBatch({ topics: ['t'] });
    bench.cluster.deleteTopic('t');
    bench.cluster.createTopic('t', [1]);
    await bench.settled();
    assert.deepEqual(texts((await bench.consumer.fetchBatch({ topics: ['t'], cursor })).partitions), ['a']);
  });
});
