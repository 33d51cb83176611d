/** Tests that a gateway routes consumer group calls to the coordinator, and retries them safely. */
import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { JoinGroupRequestSchema, JoinGroupResponseSchema } from '@fleetmq/gen/client/consumer';
import { groupsTopic, partitionOfId } from '@fleetmq/metadata';
import { DomainError, type ErrorName } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Bench, startBench } from './testing/gateway-bench.ts';

const groupId = 'g';
const place = { topic: groupsTopic, partition: partitionOfId(groupId, 2) };

describe('group calls', () => {
  let bench: Bench;

  before(async () => {
    bench = await startBench();
    bench.cluster.createTopic(groupsTopic, [1, 1]);
    await bench.settled();
  });

  after(() => bench[Symbol.asyncDispose]());

  beforeEach(async () => {
    bench.cluster.move(place, 1);
    await bench.settled();
  });

  /** The coordinator handles the first request, but its response is lost. `next` handles the later requests. */
  const loseAnswer = (next: (request: Uint8Array) => Uint8Array): Uint8Array[] => {
    const seen: Uint8Array[] = [];
    bench.cluster.broker(1).onGroupCall = (_, request) => {
      seen.push(Uint8Array.from(request));
      if (seen.length === 1) throw new DomainError('TIMEOUT', 'the answer is lost');
      return next(request);
    };
    return seen;
  };
  const refuse = (code: ErrorName) => (): never => {
    throw new DomainError(code, 'it is not there');
  };

  test('a new member keeps its ID when the call is retried', async () => {
    const seen = loseAnswer((request) => {
      const { memberId } = fromBinary(JoinGroupRequestSchema, request);
      return toBinary(JoinGroupResponseSchema, create(JoinGroupResponseSchema, { memberId }));
    });
    const { memberId } = await bench.consumer.joinGroup({ groupId });
    const ids = seen.map((request) => fromBinary(JoinGroupRequestSchema, request).memberId);
    assert.notEqual(memberId, '');
    assert.deepEqual(ids, [memberId, memberId]);
  });

  test('a retried leave succeeds if the member has already left, but a non-member gets an error', async () => {
    loseAnswer(refuse('UNKNOWN_MEMBER'));
    await bench.consumer.leaveGroup({ groupId, memberId: 'm' });
    await assert.rejects(bench.consumer.leaveGroup({ groupId, memberId: 'm' }), { code: 'UNKNOWN_MEMBER' });
  });

  test('a retried deletion succeeds if the group is already deleted, but an unknown group gets an error', async () => {
    loseAnswer(refuse('GROUP_NOT_FOUND'));
    await bench.consumer.deleteGroup({ groupId });
    await assert.rejects(bench.consumer.deleteGroup({ groupId }), { code: 'GROUP_NOT_FOUND' });
  });

  test('a call abandons a hung coordinator once another has taken over', async () => {
    const { cluster } = bench;
    const [one, hung] = [cluster.broker(1), Promise.withResolvers<void>()];
    const { length } = one.calls;
    one.before = () => hung.promise;
    const deleted = bench.consumer.deleteGroup({ groupId });
    await waitFor('the coordinator hangs', () => one.calls.length > length);
    cluster.move(place, 2);
    await deleted;
    assert.equal(one.calls.at(-1)?.context.signal.aborted, true);
    one.before = () => undefined;
    hung.resolve();
  });

  test('an in-flight call follows a coordinator change', async () => {
    const [one, two] = [bench.cluster.broker(1), bench.cluster.broker(2)];
    one.onGroupCall = () => {
      bench.cluster.move(place, 2);
      throw new DomainError('NOT_LEADER', 'it has moved');
    };
    let calls = 0;
    two.onGroupCall = () => {
      calls++;
      return new Uint8Array(0);
    };
    await bench.consumer.deleteGroup({ groupId });
    assert.equal(calls, 1);
  });
});
