/**
 * Subscribe: streams either the given partitions or those that a group assigns to the member (`membership.ts`). The
 * stream ends with status OK when max_age expires, the gateway starts to shut down or every partition has ended. A
 * reader resumes with its last cursor, and a group member by rejoining.
 */

import { type StartPosition, type SubscribeRequest, SubscribeRequestSchema } from '@fleetmq/gen/client/consumer';
import type { TopicImage } from '@fleetmq/metadata';
import { rightsOf } from '@fleetmq/security/gate';
import { type Checksum, DomainError, toSafeInteger } from '@fleetmq/shared';
import type { RawContext, RawMessage } from '@fleetmq/shared/runtime';
import { deniedLocation } from '../../domain/locate.ts';
import { isPassing, readerAt } from '../../domain/subscription.ts';
import { decodeRequest } from '../../wire/decode-request.ts';
import { errorResult, fetchLayout } from '../../wire/entries.ts';
import { patienceMs } from '../fetch/fetch-calls.ts';
import { findOffsets } from '../routing/offset-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { Membership } from './membership.ts';
import { isMoving, StartPositions } from './start-positions.ts';
import { type ReaderWithStart, type SubscribeOptions, Subscription } from './subscription.ts';

/** A deadline for finding where partitions begin. */
const startsWithinMs = 10_000;

/** INVALID_REQUEST. A member is told by UNKNOWN_MEMBER or STALE_EPOCH that it is none any more. */
export async function* subscribe(
  upstreams: Upstreams,
  bytes: Uint8Array,
  context: RawContext,
  options: SubscribeOptions,
): AsyncGenerator<RawMessage> {
  const request = readRequest(bytes, options.partitionsMax);
  if (request.groupId !== '') {
    yield* subscribeAsMember(upstreams, request, context, options);
    return;
  }
  const { readers, refused } = await openReaders(upstreams, request, context, options.checksum);
  const subscription = new Subscription(upstreams, request, readers, refused, context, options);
  try {
    for (let answer = await subscription.next(); answer !== undefined; answer = await subscription.next()) yield answer;
  } finally {
    subscription.close();
  }
}

async function* subscribeAsMember(
  upstreams: Upstreams,
  request: SubscribeRequest,
  context: RawContext,
  options: SubscribeOptions,
): AsyncGenerator<RawMessage> {
  const subscription = new Subscription(upstreams, request, [], [], context, options);
  const membership = new Membership({ upstreams, subscription, request, context, random: options.random });
  membership.start();
  /** Then the caller has had no chance to commit the last records, or to say goodbye. */
  let isEndedHere = false;
  try {
    for (let answer = await subscription.next(); answer !== undefined; answer = await subscription.next()) yield answer;
    isEndedHere = true;
  } finally {
    subscription.close();
    await membership.end(isEndedHere || request.stayMember);
  }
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
 * The partitions of a subscription with what the cursor knows of them. Where one is to begin at the end or at a time, the
 * offset is looked up now: after a change of leaders the same words would mean a later place.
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
  await upstreams.lookFor(targets.filter(({ topic }) => rights.allows('READ', 'topic', topic)));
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
      deniedLocation(rights.denial('READ', 'topic', topic)) ?? upstreams.locate({ topic, partition }, knownId);
    if (location.kind === 'missing') {
      // A gateway that has just started knows none.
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

/** Undefined: the place is no offset. INVALID_REQUEST for one that no log can have. */
function offsetOf(start: StartPosition | undefined): number | undefined {
  return start?.position.case === 'offset' ? toSafeInteger<number>(start.position.value, 'offset') : undefined;
}

/**
 * Results for partitions where the place can never be found. Where it cannot be found now, the next leader is asked: one partition without a
 * leader must not keep the others from the reader.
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

/** The parts of a context that are fields of their own; a getter would not survive a spread. */
function pick(context: RawContext) {
  return { signal: context.signal, values: context.values, header: (name: string) => context.header(name) };
}
