/** A group member whose heartbeats the gateway sends. It handles one response at a time, and never skips or filters a record. */
import type { FetchResponse } from '@fleetmq/gen/client/consumer';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import type { StubRecord } from './history.ts';
import { asStubError, checked, type Stubs } from './stubs.ts';
import { WorkQueue } from './work-queue.ts';

export interface MemberOptions {
  readonly groupId: string;
  readonly topic: string;
  /** The `max_age` of each stream. */
  readonly maxAgeSeconds?: number | undefined;
  /** The member leaves once this is true and it has committed what it has handled. */
  readonly isLeaving?: () => boolean;
}

export interface Member {
  readonly groupId: string;
  readonly memberId: string;
  /** The last epoch that the stream has delivered. Unless responses are queued, it came before the records that are being handled. */
  memberEpoch: number;
}

export interface TransactionIdentity {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** Returns false to cancel the stream and join again. */
type Handler = (records: readonly StubRecord[], member: Member) => Promise<boolean>;

const utf8 = new TextDecoder();

/** Calls `handle` with up to `commitEvery` records at a time, and commits after each call. */
export function consume(
  stubs: Stubs,
  options: MemberOptions & { readonly commitEvery: number },
  handle: (records: readonly StubRecord[]) => Promise<void> | void,
): Promise<void> {
  return runMember(stubs, options, async (records, member) => {
    for (let start = 0; start < records.length && !options.isLeaving?.(); start += options.commitEvery) {
      const some = records.slice(start, start + options.commitEvery);
      await handle(some);
      try {
        await commit(stubs, member, some);
      } catch (error) {
        if (isRemoved(error)) return false;
        throw error;
      }
    }
    return true;
  });
}

/** Commits the offset after the last record of each partition. Throws a StubError if any is refused. */
export async function commit(
  stubs: Stubs,
  member: Member,
  records: readonly StubRecord[],
  transaction?: TransactionIdentity,
): Promise<void> {
  const lastRecords = new Map(records.map((record) => [record.partition, record]));
  const offsets = Array.from(lastRecords.values(), ({ topic, partition, offset }) => ({
    topicPartition: { topic, partition },
    offset: BigInt(offset + 1),
  }));
  const request = { ...member, ...transaction, offsets };
  await stubs.call((options) => stubs.consumer.commitOffsets(request, options));
}

/** Resolves when the member has left. */
export async function runMember(stubs: Stubs, options: MemberOptions, handle: Handler): Promise<void> {
  const { groupId, topic, isLeaving } = options;
  while (!isLeaving?.()) {
    const request = { groupId, topics: [topic] };
    const { memberId, memberEpoch } = await stubs.call((call) => stubs.consumer.joinGroup(request, call));
    const member = { groupId, memberId, memberEpoch };
    const queue = new WorkQueue();
    const enqueue: Handler = (records) => {
      // The pause stands for the time that the work takes.
      queue.add(() => stubs.backOff().then(() => handle(records, member)));
      return Promise.resolve(true);
    };
    const receive = stubs.habits.queuesResponses ? enqueue : handle;
    while (await readStream(stubs, options, member, receive, queue.stopped)) await stubs.backOff();
    await queue.stop();
    await stubs.backOff();
  }
}

/** Returns whether to subscribe again as the same member. `stopped` cancels the stream. */
async function readStream(
  stubs: Stubs,
  options: MemberOptions,
  member: Member,
  handle: Handler,
  stopped: AbortSignal,
): Promise<boolean> {
  const { topic, maxAgeSeconds, isLeaving } = options;
  const { subscribeDeadlineMs, maxBytes = 0, abandonsStreams } = stubs.habits;
  const request = {
    ...member,
    ...(maxAgeSeconds !== undefined && { maxAge: { seconds: BigInt(maxAgeSeconds) } }),
    ...(abandonsStreams && { processingTimeout: { seconds: BigInt(abandonsStreams.processingTimeoutSeconds) } }),
    maxBytes,
  };
  const cancellation = new AbortController();
  const cancel = (): void => cancellation.abort();
  const call = {
    signal: cancellation.signal,
    ...(subscribeDeadlineMs !== undefined && { timeoutMs: subscribeDeadlineMs }),
  };
  let wasAccepted = false;
  let isAbandoned = false;
  stopped.addEventListener('abort', cancel);
  try {
    for await (const response of stubs.consumer.subscribe(request, call)) {
      if (stopped.aborted) return false;
      wasAccepted = true;
      if (response.assignment !== undefined) {
        member.memberEpoch = response.memberEpoch;
        stubs.history.subscribes(member, topic);
      }
      const records = recordsOf(checked(response));
      stubs.history.polls(member, records);
      isAbandoned = records.length > 0 && abandonsStreams?.isDue() === true;
      if (isAbandoned) return false;
      if (records.length > 0 && !(await handle(records, member))) return false;
      if (isLeaving?.()) return false;
      if (response.partitions.some(endsPartition)) return true;
    }
    return true;
  } catch (thrown) {
    if (stopped.aborted || isRemoved(thrown)) return false;
    const error = asStubError(thrown);
    // A stream ends with its login session, and the next one logs in again.
    if (error.isTransient || (wasAccepted && error.code === ErrorCode.UNAUTHENTICATED)) return true;
    throw error;
  } finally {
    stopped.removeEventListener('abort', cancel);
    if (!isAbandoned) cancel();
  }
}

function isRemoved(thrown: unknown): boolean {
  const { code } = asStubError(thrown);
  return code === ErrorCode.UNKNOWN_MEMBER || code === ErrorCode.STALE_EPOCH;
}

function endsPartition({ errorCode, errorMessage }: FetchResponse['partitions'][number]): boolean {
  return errorMessage !== '' && errorCode !== ErrorCode.NOT_AVAILABLE;
}

function recordsOf({ partitions }: FetchResponse): StubRecord[] {
  return partitions.flatMap(({ topicPartition, batches }) => {
    const { topic = '', partition = 0 } = topicPartition ?? {};
    return batches.flatMap(({ baseOffset, records }) =>
      records.map(({ offsetDelta, value }, index) => ({
        topic,
        partition,
        offset: Number(baseOffset) + (offsetDelta ?? index),
        value: utf8.decode(value),
      })),
    );
  });
}
