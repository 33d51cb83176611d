import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { timestampMs } from '@bufbuild/protobuf/wkt';
import {
  CommitOffsetsRequestSchema,
  GroupHeartbeatRequestSchema,
  JoinGroupRequestSchema,
  OffsetResultSchema,
  ResetOffsetsRequestSchema,
} from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import { DomainError, type ErrorName } from '@fleetmq/shared';
import {
  commitFromProto,
  heartbeatFromProto,
  joinFromProto,
  offsetToProto,
  partitionsFromProto,
  resetFromProto,
} from './groups.ts';

const target = { topic: 'orders', partition: 3 };

test('join, heartbeat and commit requests are decoded from their messages', () => {
  const names = { groupId: 'g', memberId: 'm', instanceId: 'i', clientId: 'c', rackId: 'r', assignor: 'range' };
  const join = create(JoinGroupRequestSchema, {
    ...names,
    topics: ['orders'],
    topicPattern: 'o.*',
    rebalanceTimeout: { seconds: 2n },
  });
  const joined = { ...names, newMemberId: 'n', topics: ['orders'], topicPattern: 'o.*', rebalanceTimeoutMs: 2_000 };
  assert.deepEqual(joinFromProto(join, 'n'), joined);

  const caller = { groupId: 'g', memberId: 'm', memberEpoch: 4 };
  const membership = { ...caller, owned: [target], topics: ['orders'] };
  const heartbeat = create(GroupHeartbeatRequestSchema, {
    ...membership,
    streamStarts: [{ topicPartition: target, offset: 9n, mayRepeat: true }],
    stalledFor: { seconds: 3n },
  });
  const progress = { streamStarts: [{ ...target, offset: 9, mayRepeat: true }], stalledMs: 3_000 };
  assert.deepEqual(heartbeatFromProto(heartbeat), { ...membership, ...progress });

  const place = { leaderEpoch: 2, metadata: 'here', topicId: 'x' };
  const offsets = [{ topicPartition: target, offset: 7n, ...place }];
  const commit = commitFromProto(create(CommitOffsetsRequestSchema, { ...caller, offsets }));
  const committed = { ...caller, offsets: [{ ...target, offset: 7, ...place }] };
  assert.deepEqual(commit, committed);
  const transaction = { producerId: 5n, producerEpoch: 6 };
  const request = create(CommitOffsetsRequestSchema, { ...caller, offsets, ...transaction, transactionalId: 't' });
  assert.deepEqual(commitFromProto(request), { ...committed, transaction });
});

test('a reset by duration counts back from the current time', () => {
  const request = create(ResetOffsetsRequestSchema, { groupId: 'g', back: { seconds: 60n }, dryRun: true });
  const { position, ...reset } = resetFromProto(request, 100_500);
  assert.deepEqual(reset, { groupId: 'g', partitions: [], isDryRun: true });
  assert.equal(position.position.case === 'timestamp' && timestampMs(position.position.value), 40_500);
});

test('a committed offset, a missing offset and an error are distinguishable', () => {
  const told = (answer: Parameters<typeof offsetToProto>[0]) => {
    const message = create(OffsetResultSchema, offsetToProto(answer));
    const { offset, errorCode, errorMessage } = fromBinary(OffsetResultSchema, toBinary(OffsetResultSchema, message));
    return [offset, errorCode, errorMessage];
  };
  assert.deepEqual(told({ target, offset: 0 }), [0n, ErrorCode.OK, '']);
  assert.deepEqual(told({ target }), [undefined, ErrorCode.OK, '']);
  const error = new DomainError('STALE_EPOCH', 'not yours');
  assert.deepEqual(told({ target, error }), [undefined, ErrorCode.STALE_EPOCH, 'not yours']);
});

describe('requests that are refused before the group is looked up', () => {
  const commit = (fields: MessageInitShape<typeof CommitOffsetsRequestSchema>) => () =>
    commitFromProto(create(CommitOffsetsRequestSchema, fields));
  const many = Array.from({ length: 10_001 }, () => ({ topicPartition: target }));
  const refusals: readonly (readonly [string, ErrorName, () => unknown])[] = [
    [
      'an offset that no log can reach',
      'OFFSET_OUT_OF_RANGE',
      commit({ offsets: [{ ...many[0], offset: 2n ** 53n }] }),
    ],
    ['too many partitions in a commit', 'INVALID_REQUEST', commit({ offsets: many })],
    ['too many partitions to look up', 'INVALID_REQUEST', () => partitionsFromProto(many.map(() => target as never))],
    ['a reset without a target', 'INVALID_REQUEST', () => resetFromProto(create(ResetOffsetsRequestSchema), 0)],
    [
      'a reset with two targets',
      'INVALID_REQUEST',
      () => resetFromProto(create(ResetOffsetsRequestSchema, { position: {}, back: { seconds: 1n } }), 0),
    ],
  ];
  for (const [what, code, call] of refusals) test(what, () => assert.throws(call, { code }));
});
