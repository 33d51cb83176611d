/**
 * Subscribe: streams either the given partitions or those that a group assigns to the member (`membership.ts`). The
 * stream ends with status OK when max_age expires, the gateway starts to shut down or every partition has ended. A
 * reader resumes with its last cursor, and a group member by subscribing again.
 */

import { type StartPosition, type SubscribeRequest, SubscribeRequestSchema } from '@fleetmq/gen/client/consumer';
import type { TopicImage } from '@fleetmq/metadata';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { RawContext } from '@fleetmq/rpc';
import { isEndedByServer } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { type Checksum, DomainError, runningClock, toSafeInteger } from '@fleetmq/shared';
import { deniedLocation } from '../../domain/locate.ts';
import { MemberPartitions } from '../../domain/member-partitions.ts';
import { MemberProgress } from '../../domain/member-progress.ts';
import { isPassing, readerAt } from '../../domain/subscription.ts';
import { decodeRequest } from '../../wire/decode-request.ts';
import { errorResult, fetchLayout } from '../../wire/entries.ts';
import { patienceMs } from '../fetch/fetch-calls.ts';
import type { ResponseSource } from '../response-source.ts';
import { findOffsets } from '../routing/offset-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { MemberDelivery } from './member-delivery.ts';
import { Membership } from './membership.ts';
import { isMoving, StartPositions } from './start-positions.ts';
import { type ReaderWithStart, type SubscribeOptions, Subscription } from './subscription.ts';

/** The deadline for resolving the partitions' start offsets. */
const startsWithinMs = 10_000;
const releaseDelayMaxMs = 30_000;

/**
 * Throws INVALID_REQUEST for an invalid request, and UNKNOWN_MEMBER or STALE_EPOCH if the caller is no longer a member
 * of the group.
 */
export async function subscribe(
  upstreams: Upstreams,
  bytes: Uint8Array,
  context: RawContext,
  options: SubscribeOptions,
): Promise<ResponseSource> {
  const request = readRequest(bytes, options.bounds.partitionsMax);
  if (request.groupId !== '') return subscribeAsMember(upstreams, request, context, options);
  const { readers, refused } = await openReaders(upstreams, request, context, options.checksum);
  return new Subscription(upstreams, request, readers, refused, context, options);
}

function subscribeAsMember(
  upstreams: Upstreams,
  request: SubscribeRequest,
  context: RawContext,
  options: SubscribeOptions,
): ResponseSource {
  const commitsStart = request.commitStart ?? options.commitsStart;
  const wantedMs = durationFromProto(request.releaseDelay, 'release_delay');
  const releaseDelayMs = wantedMs === undefined ? undefined : Math.min(wantedMs, releaseDelayMaxMs);
  const uncommittedMax = request.maxUncommitted === 0 ? undefined : request.maxUncommitted;
  const processingTimeoutMs = durationFromProto(request.processingTimeout, 'processing_timeout') || undefined;
  const partitions = new MemberPartitions({ releaseDelayMs, expectsCommits: commitsStart, uncommittedMax });
  const delivery = new MemberDelivery(partitions, runningClock(upstreams.clock));
  const subscription = new Subscription(upstreams, request, [], [], context, options, delivery);
  const membership = new Membership({
    upstreams,
    subscription,
    partitions,
    delivery,
    progress: new MemberProgress({ processingTimeoutMs, uncommittedMax }),
    request,
    context,
    random: options.random,
    conditions: options.conditions,
    commitsStart,
  });
  membership.start();
  return {
    next: () => subscription.next(),
    async [Symbol.asyncDispose]() {
      subscription[Symbol.dispose]();
      // If the gateway ends the stream, the caller may still be processing and committing what it has received. A dead
      // member is removed when its session expires.
      // The end of the stream may be waiting behind unread responses when the caller's deadline cancels it.
      const isPastEnd = context.deadlineMs !== undefined && upstreams.clock.monotonicMs() >= subscription.endAtMs;
      await membership.end(isEndedByServer(context) || isPastEnd || request.stayMember);
    },
  };
}

function readRequest(bytes: Uint8Array, partitionsMax: number): SubscribeRequest {
  const request = decodeRequest(SubscribeRequestSchema, bytes);
  const { length } = request.partitions;
  if (request.groupId !== '') {
    if (length === 0 && request.cursor.length === 0 && request.memberId !== '') return request;
    const text = 'group_id requires the member_id from JoinGroup, and cannot be combined with partitions or a cursor';
    throw new DomainError('INVALID_REQUEST', text);
  }
  if (length < 1 || length > partitionsMax) {
    throw new DomainError('INVALID_REQUEST', `expected 1 to ${partitionsMax} partitions, got ${length}`);
  }
  return request;
}

/**
 * Creates a reader for each partition, at the cursor's offset if it has one. A start position of `latest` or a
 * timestamp is resolved now, because it could yield a later offset after a leader change.
 */
async function openReaders(
  upstreams: Upstreams,
  request: SubscribeRequest,
  context: RawContext,
  checksum: Checksum,
): Promise<{ readonly readers: readonly ReaderWithStart[]; readonly refused: readonly Uint8Array[] }> {
  const known = new StartPositions(request.cursor, checksum);
  const rights = rightsOf(context);
  const targets = request.partitions.flatMap(({ topicPartition }) => topicPartition ?? []);
  await upstreams.lookFor(targets.filter(({ topic, partition }) => rights.allows('READ', 'topic', topic, partition)));
  const readers: ReaderWithStart[] = [];
  const refused: Uint8Array[] = [];
  const keys = new Set<string>();
  for (const { topicPartition, start, topicId: knownId } of request.partitions) {
    const { topic, partition } = topicPartition ?? { topic: '', partition: 0 };
    if (keys.has(`${topic}:${partition}`)) {
      throw new DomainError('INVALID_REQUEST', `partition ${partition} of ${topic} is listed twice`);
    }
    keys.add(`${topic}:${partition}`);
    const location =
      deniedLocation(rights.denial('READ', 'topic', topic, partition)) ??
      upstreams.locate({ topic, partition }, knownId);
    if (location.kind === 'missing') {
      // A gateway that has just started has no metadata yet, so the whole call fails with a retriable error.
      if (isPassing(location.error)) throw location.error;
      refused.push(errorResult({ topic, partition }, location.error, fetchLayout));
      continue;
    }
    const { topicId } = upstreams.image.topicByName(topic) as TopicImage;
    const nextOffset = known.offsetOf({ topicId, partition }) ?? offsetOf(start);
    readers.push({ ...readerAt({ topic, partition }, topicId, nextOffset), start });
  }
  refused.push(...(await findMovingStarts(upstreams, readers, request, context)));
  return { readers, refused };
}

/**
 * Returns undefined if the position is not an explicit offset. Throws INVALID_REQUEST for an offset that no log can
 * have.
 */
function offsetOf(start: StartPosition | undefined): number | undefined {
  return start?.position.case === 'offset' ? toSafeInteger<number>(start.position.value, 'offset') : undefined;
}

/**
 * Resolves `latest` and timestamp positions, and returns error results for the partitions where that fails permanently.
 * After a transient failure the next leader resolves the position instead, so that one leaderless partition does not
 * block the others.
 */
async function findMovingStarts(
  upstreams: Upstreams,
  readers: readonly ReaderWithStart[],
  { isolationLevel }: SubscribeRequest,
  context: RawContext,
): Promise<Uint8Array[]> {
  const moving = readers.filter((reader) => reader.nextOffset === undefined && isMoving(reader.start));
  const deadlineMs = Math.min(context.deadlineMs ?? startsWithinMs, startsWithinMs);
  const found = await findOffsets(upstreams, moving, isolationLevel, { ...pick(context), deadlineMs, patienceMs });
  const refused: Uint8Array[] = [];
  for (const [index, reader] of moving.entries()) {
    const offset = found[index] as number | DomainError;
    if (typeof offset === 'number') reader.nextOffset = offset;
    else if (!isPassing(offset)) {
      reader.isOver = true;
      refused.push(errorResult(reader, offset, fetchLayout));
    }
  }
  return refused;
}

/** Copies the needed parts of a context into plain properties, because a spread would lose getters. */
function pick(context: RawContext) {
  return { signal: context.signal, values: context.values, header: (name: string) => context.header(name) };
}
