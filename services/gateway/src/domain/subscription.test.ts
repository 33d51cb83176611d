import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { FetchResponseSchema } from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { decodeCursor } from '@fleetmq/metadata';
import { errorName, type TopicId, tableChecksum } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { readSubscribeResponse } from '../wire/subscribe.ts';
import { type Reader, SubscriptionState } from './subscription.ts';

const topicId = 'a'.repeat(32) as TopicId;

function reader(partition: number, owner: object | undefined): Reader {
  return {
    topic: 't',
    partition,
    topicId,
    nextOffset: undefined,
    owner,
    attempts: 0,
    retryAtMs: 0,
    tellAtMs: undefined,
    isOver: false,
  };
}

function answer(partition: number, nextOffset: number, errorCode: ErrorCode = ErrorCode.OK): Uint8Array {
  const entry = { topicPartition: { topic: 't', partition }, nextOffset: BigInt(nextOffset), errorCode };
  return toBinary(
    FetchResponseSchema,
    create(FetchResponseSchema, { partitions: [entry], cursor: new Uint8Array([9]) }),
  );
}

describe('a subscription', () => {
  test("forwards responses from the owning upstream without the broker's cursor, and tracks the position", () => {
    const owner = {};
    const state = new SubscriptionState([reader(0, owner), reader(1, owner)], tableChecksum);
    const { forwarded: results, lost } = state.accept(readSubscribeResponse(answer(1, 12)).results, owner);
    assert.deepEqual(lost, []);
    const forwarded = fromBinary(FetchResponseSchema, Buffer.concat(results.map(({ field }) => field)));
    assert.equal(forwarded.partitions[0]?.nextOffset, 12n);
    assert.equal(forwarded.cursor.length, 0);
    assert.deepEqual(decodeCursor(state.cursor(), tableChecksum), [{ topicId, partition: 1, nextOffset: 12 }]);
  });

  test('drops responses from an upstream that is no longer the owner', () => {
    const [old, owner] = [{}, {}];
    const state = new SubscriptionState([reader(0, owner)], tableChecksum);
    for (const [bytes, upstream] of [
      [answer(0, 12), old],
      [answer(7, 12), owner],
    ] as const) {
      const { forwarded: results, lost } = state.accept(readSubscribeResponse(bytes).results, upstream);
      assert.deepEqual([results, lost], [[], []]);
    }
    assert.deepEqual(decodeCursor(state.cursor(), tableChecksum), []);
  });

  for (const code of [ErrorCode.NOT_LEADER, ErrorCode.NOT_AVAILABLE, ErrorCode.STALE_EPOCH, ErrorCode.SHUTTING_DOWN]) {
    test(`looks for another leader after ${errorName(code)}, without reporting it to the consumer`, () => {
      const owner = {};
      const state = new SubscriptionState([reader(0, owner)], tableChecksum);
      const { forwarded: results, lost } = state.accept(readSubscribeResponse(answer(0, 0, code)).results, owner);
      assert.deepEqual(results, []);
      assert.deepEqual(
        lost.map(({ partition }) => partition),
        [0],
      );
      assert.equal(state.isOver, false);
    });
  }

  test('reports a partition that no upstream has read for a while, once per outage', () => {
    const owner = {};
    const [stuck, read] = [reader(0, undefined), reader(1, owner)];
    const state = new SubscriptionState([stuck, read], tableChecksum);
    const unreadAt = (nowMs: number): number[] => state.takeUnread(nowMs).map(({ partition }) => partition);
    state.release(stuck, 1_000);
    state.release(stuck, 9_000);
    // An upstream that has just been opened may have responded already.
    state.assign(stuck, owner);
    assert.deepEqual(unreadAt(11_000), []);
    state.assign(stuck, undefined);
    assert.deepEqual([unreadAt(10_999), unreadAt(11_000), unreadAt(60_000)], [[], [0], []]);
    state.assign(stuck, owner);
    state.noteRead(owner);
    state.release(stuck, 70_000);
    assert.deepEqual([unreadAt(79_999), unreadAt(80_000)], [[], [0]]);
  });

  test('reports each permanent partition error once, and ends when no partition is left', () => {
    const owner = {};
    const state = new SubscriptionState([reader(0, owner)], tableChecksum);
    assert.equal(
      state.accept(readSubscribeResponse(answer(0, 0, ErrorCode.OFFSET_OUT_OF_RANGE)).results, owner).forwarded.length,
      1,
    );
    assert.equal(
      state.accept(readSubscribeResponse(answer(0, 0, ErrorCode.OFFSET_OUT_OF_RANGE)).results, owner).forwarded.length,
      0,
    );
    assert.equal(state.isOver, true);
  });

  test('never moves backward, for any ownership changes and response order', async () => {
    const upstreams = [{}, {}, {}];
    const events = fc.array(fc.tuple(fc.constantFrom('answer', 'move'), fc.nat(2), fc.nat(2), fc.nat(50)), {
      maxLength: 60,
    });
    await fc.assert(
      fc.property(events, (steps) => {
        const readers = [0, 1, 2].map((partition) => reader(partition, upstreams[0]));
        const state = new SubscriptionState(readers, tableChecksum);
        const seen = [-1, -1, -1];
        for (const [kind, partition, upstream, offset] of steps) {
          const each = readers[partition] as Reader;
          if (kind === 'move') state.assign(each, upstreams[upstream]);
          else state.accept(readSubscribeResponse(answer(partition, offset)).results, upstreams[upstream] as object);
          assert.ok((each.nextOffset ?? -1) >= (seen[partition] as number));
          seen[partition] = each.nextOffset ?? -1;
        }
      }),
    );
  });
});
