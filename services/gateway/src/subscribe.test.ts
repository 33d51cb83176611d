import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { ConsumerService, OffsetBoundary, SubscribeRequestSchema } from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { SubscriptionState } from './domain/subscription.ts';
import { type Bench, benchWithTopic, first, record, second, texts } from './testing/gateway-bench.ts';

describe('subscribing through the gateway', () => {
  const heartbeatInterval = { nanos: 100_000_000 };

  test("merges the leaders' streams, follows leader changes, and delivers each record once and in order", async () => {
    await using bench = await benchWithTopic();
    const leaving = new AbortController();
    const stream = bench.consumer.subscribe(
      { partitions: [{ topicPartition: first }, { topicPartition: second }], heartbeatInterval },
      { signal: leaving.signal },
    );
    const seen: Record<number, string[]> = { 0: [], 1: [] };
    const reading = (async () => {
      for await (const { partitions } of stream) {
        for (const each of partitions) {
          assert.equal(each.errorCode, ErrorCode.OK);
          seen[each.topicPartition?.partition ?? -1]?.push(...texts([each]));
        }
        if (Object.values(seen).flat().length === 60) break;
      }
    })();
    for (let i = 0; i < 30; i++) {
      for (const place of [first, second]) bench.cluster.logs.append(place, [record(`${i}`)]);
      if (i % 10 === 5) {
        await waitFor('the reader keeps up', () => (seen[0]?.length ?? 0) >= i);
        bench.cluster.move(first, i === 15 ? 1 : 2, i === 25 ? 'late' : 'at once');
        bench.cluster.announce(first);
      }
    }
    await reading;
    const expected = Array.from({ length: 30 }, (_, i) => `${i}`);
    assert.deepEqual(seen, { 0: expected, 1: expected });
    leaving.abort();
  });

  test('survives the loss of a broker', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.logs.append(first, [record('a')]);
    const seen: string[] = [];
    for await (const { partitions } of bench.consumer.subscribe({ partitions: [{ topicPartition: first }] })) {
      seen.push(...texts(partitions));
      if (seen.length === 2) break;
      bench.cluster.broker(1).cable.cut();
      bench.cluster.logs.append(first, [record('b')]);
      bench.cluster.move(first, 2);
    }
    assert.deepEqual(seen, ['a', 'b']);
  });

  test('sends heartbeats, resumes from its cursor, and ends at its maximum age with status OK', async () => {
    await using bench = await benchWithTopic();
    const partitions = [first, second].map((topicPartition) => ({ topicPartition }));
    bench.cluster.logs.append(first, [record('a')]);
    let heartbeats = 0;
    let hasRecord = false;
    let cursor: Uint8Array<ArrayBufferLike> = new Uint8Array();
    for await (const answer of bench.consumer.subscribe({ partitions, heartbeatInterval })) {
      hasRecord ||= texts(answer.partitions).includes('a');
      cursor = answer.cursor;
      if (hasRecord && answer.partitions.length === 0 && ++heartbeats === 2) break;
    }
    const maxAge = { nanos: 100_000_000 };
    for await (const answer of bench.consumer.subscribe({ partitions, cursor: new Uint8Array(cursor), maxAge })) {
      assert.deepEqual(texts(answer.partitions), []);
      cursor = answer.cursor;
    }
    bench.cluster.logs.append(first, [record('b')]);
    bench.cluster.logs.append(second, [record('c')]);
    const seen: string[] = [];
    for await (const answer of bench.consumer.subscribe({ partitions, cursor: new Uint8Array(cursor) })) {
      seen.push(...texts(answer.partitions));
      if (seen.length === 2) break;
    }
    assert.deepEqual(seen.sort(), ['b', 'c']);
  });

  test('reports a cursor that is below the log start, and restarts with the next cursor', async () => {
    await using bench = await benchWithTopic();
    const partitions = [{ topicPartition: first }];
    bench.cluster.logs.append(first, [record('a')]);
    let cursor: Uint8Array<ArrayBufferLike> = new Uint8Array();
    for await (const answer of bench.consumer.subscribe({ partitions, heartbeatInterval })) {
      ({ cursor } = answer);
      if (answer.partitions.length > 0) break;
    }
    for (const text of ['b', 'c', 'd']) bench.cluster.logs.append(first, [record(text)]);
    await bench.consumer.deleteRecords({ partitions: [{ topicPartition: first, beforeOffset: 3n }] });
    const codes: number[] = [];
    for await (const answer of bench.consumer.subscribe({ partitions, cursor: new Uint8Array(cursor) })) {
      codes.push(...answer.partitions.map(({ errorCode }) => errorCode));
      ({ cursor } = answer);
    }
    for await (const answer of bench.consumer.subscribe({ partitions, cursor: new Uint8Array(cursor) })) {
      codes.push(...answer.partitions.map(({ errorCode }) => errorCode));
      assert.deepEqual(texts(answer.partitions), ['d']);
      break;
    }
    assert.deepEqual(codes, [ErrorCode.OFFSET_OUT_OF_RANGE, ErrorCode.OK]);
  });

  test('starts at the log end as of the request, even after a leader change', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.logs.append(first, [record('old')]);
    const start = { position: { case: 'boundary', value: OffsetBoundary.LATEST } } as const;
    const stream = bench.consumer.subscribe({ partitions: [{ topicPartition: first, start }], heartbeatInterval });
    const iterator = stream[Symbol.asyncIterator]();
    const heartbeat = await iterator.next();
    assert.deepEqual(heartbeat.value?.partitions, []);
    bench.cluster.broker(1).cable.cut();
    bench.cluster.logs.append(first, [record('new')]);
    bench.cluster.move(first, 2);
    for (;;) {
      const next = await iterator.next();
      if (next.value?.partitions.length === 0) continue;
      assert.deepEqual(texts(next.value?.partitions ?? []), ['new']);
      break;
    }
    await iterator.return?.();
  });

  test('starts available partitions at their end, and a leaderless partition at its end once it has a leader', async () => {
    await using bench = await benchWithTopic();
    for (const place of [first, second]) bench.cluster.logs.append(place, [record('old')]);
    bench.cluster.move(first, 0);
    await bench.settled();
    const start = { position: { case: 'boundary', value: OffsetBoundary.LATEST } } as const;
    const partitions = [first, second].map((topicPartition) => ({ topicPartition, start }));
    const iterator = bench.consumer.subscribe({ partitions, heartbeatInterval })[Symbol.asyncIterator]();
    const next = async (): Promise<string[]> => {
      for (;;) {
        const seen = texts((await iterator.next()).value?.partitions ?? []);
        if (seen.length > 0) return seen;
      }
    };
    await iterator.next();
    bench.cluster.logs.append(second, [record('b')]);
    assert.deepEqual(await next(), ['b']);

    const reads = (): number => bench.cluster.broker(1).calls.filter(({ method }) => method === 'Subscribe').length;
    bench.cluster.move(first, 1);
    await waitFor('its leader is asked', () => reads() === 1);
    for (let i = 0; i < 3; i++) await iterator.next();
    // The start offset is now resolved, so a record that is written during a leader change is read too.
    bench.cluster.broker(1).cable.cut();
    bench.cluster.logs.append(first, [record('a')]);
    bench.cluster.move(first, 2);
    assert.deepEqual(await next(), ['a']);
    await iterator.return?.();
  });

  test('resumes after a broker drops its stream to free memory', async () => {
    await using bench = await benchWithTopic();
    bench.cluster.logs.append(first, [record('before')]);
    const stream = bench.consumer.subscribe({ partitions: [{ topicPartition: first }], heartbeatInterval });
    const read: string[] = [];
    let isGivenUp = false;
    for await (const { partitions } of stream) {
      read.push(...texts(partitions));
      if (read.length === 2) break;
      if (read.length === 0 || isGivenUp) continue;
      isGivenUp = true;
      bench.cluster.broker(1).calls[0]?.context.giveUp?.(new DomainError('LIMIT_EXCEEDED', 'others need the memory'));
      bench.cluster.logs.append(first, [record('after')]);
    }
    assert.deepEqual(read, ['before', 'after']);
  });

  test('stops reading while its consumer is stalled', async () => {
    await using bench = await benchWithTopic({ 'subscription-buffer-bytes': 16_384 });
    const value = 'x'.repeat(50_000);
    const count = 400;
    for (let i = 0; i < count; i++) bench.cluster.logs.append(first, [record(value)]);
    const request = create(SubscribeRequestSchema, { partitions: [{ topicPartition: first }] });
    const { subscribe } = ConsumerService.method;
    const stream = bench.transport.rawServerStream(subscribe, toBinary(SubscribeRequestSchema, request));
    await stream.next();
    const broker = bench.cluster.broker(1);
    let pushed = -1;
    let still = 0;
    // The broker stalls once all buffers are full, long before it has sent the log's 100 messages.
    await waitFor('the broker stands still', () => {
      still = pushed === broker.pushed ? still + 1 : 0;
      pushed = broker.pushed;
      return still === 50;
    });
    assert.ok(pushed < 90, `${pushed} of 100 messages were taken`);
    await stream.return?.();
    await waitFor('the broker is left', () => broker.calls[0]?.context.signal.aborted === true);
  });

  test('reports each unreadable partition once, and ends when none is left', async () => {
    await using bench = await benchWithTopic();
    const codes: number[] = [];
    const partitions = [
      { topicPartition: first, start: { position: { case: 'offset', value: 99n } } as const },
      { topicPartition: { topic: 'nope', partition: 0 } },
      { topicPartition: second },
    ];
    for await (const answer of bench.consumer.subscribe({ partitions, heartbeatInterval })) {
      codes.push(...answer.partitions.map(({ errorCode }) => errorCode));
      if (codes.length === 2) bench.cluster.deleteTopic('t');
    }
    assert.deepEqual(codes, [ErrorCode.TOPIC_NOT_FOUND, ErrorCode.OFFSET_OUT_OF_RANGE, ErrorCode.TOPIC_NOT_FOUND]);
  });

  test('does not continue into a re-created topic', async () => {
    await using bench = await benchWithTopic();
    const topicId = '0123456789abcdef0123456789abcdef';
    for await (const { partitions } of bench.consumer.subscribe({ partitions: [{ topicPartition: first, topicId }] })) {
      assert.deepEqual(
        partitions.map(({ errorCode }) => errorCode),
        [ErrorCode.TOPIC_NOT_FOUND],
      );
    }
  });

  test('refuses a group without a member, duplicate partitions and an unsupported version', async () => {
    await using bench = await benchWithTopic();
    const refused = async (request: Parameters<Bench['consumer']['subscribe']>[0], code: string): Promise<void> => {
      await assert.rejects(
        async () => {
          for await (const _ of bench.consumer.subscribe(request)) assert.fail('there is nothing to read');
        },
        { code },
      );
    };
    await refused({ groupId: 'g' }, 'INVALID_REQUEST');
    await refused({ groupId: 'g', memberId: 'm', partitions: [{ topicPartition: first }] }, 'INVALID_REQUEST');
    await refused({}, 'INVALID_REQUEST');
    await refused({ partitions: [{ topicPartition: first }, { topicPartition: first }] }, 'INVALID_REQUEST');
    await refused({ version: { major: 2 }, partitions: [{ topicPartition: first }] }, 'UNSUPPORTED_VERSION');
  });

  test('does not visit the other partitions for a record', async (t) => {
    await using bench = await benchWithTopic();
    bench.cluster.createTopic('wide', new Array(100).fill(1));
    await bench.settled();
    const targets = Array.from({ length: 100 }, (_, partition) => ({ topic: 'wide', partition }));
    const added = t.mock.method(SubscriptionState.prototype, 'add');
    bench.cluster.logs.append(targets[0], [record('first')]);
    const partitions = targets.map((topicPartition) => ({ topicPartition }));
    const stream = bench.consumer.subscribe({ partitions })[Symbol.asyncIterator]();
    await stream.next();
    let visits = 0;
    for (const reader of added.mock.calls[0].arguments[0].slice(1)) {
      for (const [name, value] of Object.entries(reader)) {
        const get = () => {
          visits++;
          return value;
        };
        Object.defineProperty(reader, name, { get });
      }
    }
    for (let i = 0; i < 5; i++) {
      bench.cluster.logs.append(targets[0], [record(`${i}`)]);
      let seen: string[] = [];
      while (seen.length === 0) seen = texts((await stream.next()).value.partitions);
      assert.deepEqual(seen, [`${i}`]);
    }
    assert.equal(visits, 0);
  });

  test('ends cleanly when the gateway closes', async () => {
    await using bench = await benchWithTopic();
    const stream = bench.consumer.subscribe({ partitions: [{ topicPartition: first }], heartbeatInterval });
    const iterator = stream[Symbol.asyncIterator]();
    await iterator.next();
    const stopping = bench.gateway.stop();
    for (let next = await iterator.next(); next.done !== true; next = await iterator.next());
    await stopping;
  });
});
