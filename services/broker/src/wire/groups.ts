/** Converts the requests and responses of consumer group calls. */
import { create, type MessageInitShape } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type {
  ClassicCaller,
  CommitRequest,
  GroupDescription,
  GroupPage,
  GroupSummary,
  HeartbeatRequest,
  JoinRequest,
  OffsetAnswer,
  OffsetToCommit,
} from '@fleetmq/coordinator';
import type { HeartbeatClassicGroupRequest } from '@fleetmq/gen/broker/kafka';
import {
  type CommitOffsetsRequest,
  type GroupHeartbeatRequest,
  type GroupSummarySchema,
  type JoinGroupRequest,
  type ListGroupsRequest,
  type ResetOffsetsRequest,
  type StartPosition,
  StartPositionSchema,
} from '@fleetmq/gen/client/consumer';
import type { TopicPartition } from '@fleetmq/gen/common/types';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { DomainError, type TopicPartitionName, toOffset } from '@fleetmq/shared';
import { errorToProto, targetOf } from './offsets.ts';

const partitionsMax = 10_000;
const pageSizeDefault = 100;
const pageSizeMax = 1_000;

/** `newMemberId` is used if the member has no ID yet. */
export function joinFromProto(request: JoinGroupRequest, newMemberId: string): JoinRequest {
  const { groupId, memberId, instanceId, clientId, rackId, topics, topicPattern, assignor } = request;
  const names = { groupId, memberId, newMemberId, instanceId, clientId, rackId };
  const rebalanceTimeoutMs = durationFromProto(request.rebalanceTimeout, 'rebalance_timeout');
  const join = { ...names, topics, topicPattern, assignor, rebalanceTimeoutMs };
  const sessionMs = durationFromProto(request.sessionTimeout, 'session_timeout');
  if (!sessionMs) return join;
  if (sessionMs >= 1_000 && sessionMs <= 7_200_000) return { ...join, sessionTimeoutMs: Math.ceil(sessionMs) };
  throw new DomainError('INVALID_REQUEST', `session_timeout is ${sessionMs} ms, expected 1 s to 2 hours`);
}

export function heartbeatFromProto(request: GroupHeartbeatRequest): HeartbeatRequest {
  const { groupId, memberId, memberEpoch, topics, extend } = request;
  const streamStarts = request.streamStarts.map(({ topicPartition, offset, mayRepeat }) => ({
    ...targetOf(topicPartition),
    offset: Number(offset),
    mayRepeat,
  }));
  const owned = request.owned.map(targetOf);
  const stalledMs = durationFromProto(request.stalledFor, 'stalled_for');
  const nextCallMs = durationFromProto(request.nextCallWithin, 'next_call_within');
  const heartbeat = { groupId, memberId, memberEpoch, topics, owned, streamStarts, stalledMs };
  return { ...heartbeat, ...(extend && { extend }), ...(nextCallMs && { nextCallMs }) };
}

export function classicCallerFromProto({
  groupId,
  caller,
}: Pick<HeartbeatClassicGroupRequest, 'groupId' | 'caller'>): ClassicCaller {
  const { memberId = '', instanceId = '', generation = -1 } = caller ?? {};
  return { groupId, memberId, instanceId, generation };
}

type Position = Pick<OffsetToCommit, 'offset' | 'kafkaOffset'>;

/** Kafka clients may commit any signed 64-bit number. */
export function kafkaPosition(unsigned: bigint): Position {
  if (unsigned <= Number.MAX_SAFE_INTEGER) return { offset: Number(unsigned) };
  const kafkaOffset = BigInt.asIntN(64, unsigned);
  return { offset: kafkaOffset < 0n ? 0 : Number.MAX_SAFE_INTEGER, kafkaOffset };
}

export function kafkaOffsetToProto(result: OffsetAnswer) {
  const { kafkaOffset } = result;
  return { ...offsetToProto(result), ...(kafkaOffset !== undefined && { offset: BigInt.asUintN(64, kafkaOffset) }) };
}

/** By default, throws OFFSET_OUT_OF_RANGE for an offset that no log can have. */
export function commitFromProto(
  request: Omit<CommitOffsetsRequest, '$typeName' | 'inlineErrors'>,
  positionOf = (offset: bigint): Position => ({ offset: toOffset(offset) }),
): CommitRequest {
  const { groupId, memberId, memberEpoch } = request;
  assertPartitionsMax(request.offsets.length);
  const offsets = request.offsets.map(({ topicPartition, offset, leaderEpoch, metadata, topicId }) => {
    return { ...targetOf(topicPartition), ...positionOf(offset), leaderEpoch, metadata, topicId };
  });
  const { transactionalId, producerId, producerEpoch } = request;
  const commit = { groupId, memberId, memberEpoch, offsets };
  return transactionalId === '' ? commit : { ...commit, transaction: { producerId, producerEpoch } };
}

/** Throws INVALID_REQUEST if the request names only a part of its transaction, because its offsets would survive an abort. */
export function assertWholeTransaction({ transactionalId, producerId }: CommitOffsetsRequest): void {
  if (transactionalId !== '' || producerId === 0n) return;
  const advice = 'set transactional_id too, or clear producer_id to commit outside the transaction';
  throw new DomainError('INVALID_REQUEST', `the commit has a producer_id but no transactional_id: ${advice}`);
}

export function partitionsFromProto(partitions: readonly TopicPartition[]) {
  assertPartitionsMax(partitions.length);
  return partitions.map(targetOf);
}

export function offsetToProto({ target, offset, metadata = '', topicId = '', isNew, error }: OffsetAnswer) {
  return {
    topicPartition: target,
    metadata,
    topicId,
    ...(isNew && { newPartition: true }),
    ...(offset === undefined ? {} : { offset: BigInt(offset) }),
    ...(error && errorToProto(error)),
  };
}

export interface OffsetReset {
  readonly groupId: string;
  /** An empty list selects all partitions in which the group has an offset. */
  readonly partitions: readonly TopicPartitionName[];
  readonly position: StartPosition;
  /** A dry run stores nothing. */
  readonly isDryRun: boolean;
}

/** Applies the default and the maximum page size. */
export function pageFromProto({ prefix, topic, pageToken, pageSize }: ListGroupsRequest): GroupPage {
  return { prefix, topic, after: pageToken, size: Math.min(pageSizeMax, pageSize === 0 ? pageSizeDefault : pageSize) };
}

/** Each figure is undefined if it is unknown. */
interface Lag {
  readonly records: number | undefined;
  readonly ms: number | undefined;
}

export function summaryToProto(
  { groupId, state, memberCount, protocolType = '', consumerProtocol = false }: GroupSummary,
  lag: Lag | undefined,
): MessageInitShape<typeof GroupSummarySchema> {
  return { groupId, state, memberCount, protocolType, consumerProtocol, ...lagToProto(lag) };
}

function lagToProto(lag: Lag | undefined) {
  return {
    ...(lag?.records !== undefined && { lag: BigInt(lag.records) }),
    ...(lag?.ms !== undefined && { lagTime: durationToProto(lag.ms) }),
  };
}

/** `lags` has the lag of each offset, and its partition's high watermark or the reason why that is unknown. */
export function descriptionToProto(
  group: GroupDescription,
  lags: readonly (Lag & { readonly end: number | DomainError; readonly deletedCount?: number })[],
  total?: Lag,
) {
  return {
    group: summaryToProto(group, total),
    members: group.members.map(({ epoch, assignment, topics, ...member }) => {
      return { ...member, memberEpoch: epoch, topics: [...topics], assignment: [...assignment] };
    }),
    lags: group.offsets.map(({ target, offset = 0, isUnsubscribed: unsubscribed = false }, index) => {
      const end = lags[index]?.end ?? 0;
      const deletedUnread = BigInt(lags[index]?.deletedCount ?? 0);
      const lag = {
        topicPartition: target,
        committedOffset: BigInt(offset),
        unsubscribed,
        deletedUnread,
        ...lagToProto(lags[index]),
      };
      return typeof end === 'number' ? { ...lag, highWatermark: BigInt(end) } : { ...lag, ...errorToProto(end) };
    }),
  };
}

/** `wallMs` is the current time. Throws INVALID_REQUEST for an invalid request. */
export function resetFromProto(request: ResetOffsetsRequest, wallMs: number): OffsetReset {
  const { groupId, partitions, dryRun } = request;
  const backMs = durationFromProto(request.back, 'back');
  if ((backMs === undefined) === (request.position === undefined)) {
    throw new DomainError('INVALID_REQUEST', 'set exactly one of position and back');
  }
  const position =
    request.position ??
    create(StartPositionSchema, {
      position: { case: 'timestamp', value: timestampFromMs(Math.max(0, wallMs - (backMs ?? 0))) },
    });
  return { groupId, partitions: partitionsFromProto(partitions), position, isDryRun: dryRun };
}

function assertPartitionsMax(count: number): void {
  if (count <= partitionsMax) return;
  throw new DomainError('INVALID_REQUEST', `the request has ${count} partitions; at most ${partitionsMax} are allowed`);
}
