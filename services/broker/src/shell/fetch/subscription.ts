/**
 * Serves one Subscribe call for given partitions. It reads those that have changed (ready-partitions.ts), sends what is
 * available, waits for more, sends heartbeats while idle, and ends cleanly at its maximum age or when the server
 * drains. Once per heartbeat interval, it checks every partition.
 *
 * The next response is read only after the transport has taken the previous one, so a stalled reader holds just one
 * response, and a small one. The first is limited to `firstBytes`, and each one that is taken quadruples the limit. A
 * single batch can exceed the limit, so readers that have taken fewer than two such responses are served a few at a
 * time (reader-admission.ts).
 *
 * The cursor in each response holds the next offset of every partition and covers only what has been sent. A partition
 * that fails, for example after a leader change, is reported once and no longer read, and the stream ends when none is
 * left. Its position stays in the cursor so that the client can resume at the new leader, unless the offset is out of
 * range.
 */
import { CursorEncoder, type CursorEntry, encodeCursor } from '@fleetmq/metadata';
import type { RawMessage } from '@fleetmq/rpc';
import type { Claim } from '@fleetmq/shared';
import {
  type Checksum,
  type Clock,
  isDomainError,
  type Timers,
  type TopicId,
  type TopicPartitionName,
  whenAborted,
} from '@fleetmq/shared';
import { type FetchPartitionParams, fetchMessage, type PartitionAnswer } from '../../wire/fetch.ts';
import { Alarm } from '../alarm.ts';
import type { Wakeup } from '../wakeup.ts';
import { type Fetcher, isNews, type ReadContext, type ReadPass } from './fetcher.ts';
import type { ReaderAdmission } from './reader-admission.ts';
import { type PartitionRead, ReadyPartitions } from './ready-partitions.ts';

export interface SubscriptionStart {
  readonly target: TopicPartitionName;
  readonly topicId: TopicId;
  readonly nextOffset: number;
}

export interface SubscriptionOptions {
  readonly fetcher: Pick<Fetcher, 'park' | 'readAll' | 'waitForNews'>;
  readonly readerAdmission: Pick<ReaderAdmission, 'enter'>;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  /** See `BrokerNode.later`. */
  readonly later: (run: () => void) => void;
  readonly starts: readonly SubscriptionStart[];
  readonly maxBytes: number;
  /** The partitions that have no start. The first response reports them. */
  readonly failed?: readonly PartitionAnswer[];
  readonly heartbeatMs: number;
  readonly maxAgeMs: number;
  readonly context: ReadContext;
  /** The caller's signal and the server's drain signal. */
  readonly signals: readonly AbortSignal[];
  /** While this returns true, only heartbeats are sent. */
  readonly isThrottled?: () => boolean;
  readonly onSent: (answers: readonly PartitionAnswer[]) => void;
  /** See `RawContext`. */
  readonly adopt: (claim: Claim) => void;
}

const firstBytes = 64 * 1024;
/**
 * A reader counts as new until it has consumed this many large responses. One is not enough, because a gateway takes
 * the first even if its own client does not read.
 */
const newcomerAnswers = 2;

/** Yields the subscription's responses. The memory of each is held until the next one is requested. */
export async function* runSubscription(options: SubscriptionOptions): AsyncGenerator<RawMessage, void, undefined> {
  const { fetcher, clock, signals, starts, failed = [], isThrottled = () => false } = options;
  if (failed.length > 0) yield fetchMessage(failed, encodeCursor(starts.map(cursorEntry), options.checksum));
  const leavePlace = await options.readerAdmission.enter(options.context.holder);
  using _admission = { [Symbol.dispose]: leavePlace };
  if (isOver(clock, Number.POSITIVE_INFINITY, signals)) return;
  const reading = { ...options, context: { ...options.context, endsWhenFull: true } };
  using partitions = new ReadyPartitions(starts.map(askOf), fetcher, options.context.isCommittedOnly);
  using waiting = wakeups(options, partitions.changed);
  const cursor = new CursorEncoder(starts.map(cursorEntry), options.checksum);
  const startMs = clock.monotonicMs();
  const endMs = startMs + options.maxAgeMs;
  let checkAllAtMs = startMs + options.heartbeatMs;
  let heartbeatAtMs = 0;
  let answers = 0;
  let answerBytes = firstBytes;

  /** Returns whether the subscription continues. As a generator of its own, it keeps no records once it has returned. */
  async function* sendReady(): AsyncGenerator<RawMessage, boolean, undefined> {
    const pass = await readPatiently(reading, partitions.ready, Math.min(options.maxBytes, answerBytes), endMs);
    if (pass === undefined) return false;
    if (pass.bytes <= firstBytes || answers === newcomerAnswers) leavePlace();
    answers++;
    const news = pass.answers.filter(isNews);
    options.adopt(pass.claim);
    if (news.length > 0) {
      for (const answer of news) moveCursor(cursor, partitions.advance(answer).topicId, answer);
      options.onSent(news);
      yield fetchMessage(news, cursor.encode());
      answerBytes = Math.min(options.maxBytes, 4 * answerBytes);
    }
    const nowMs = clock.monotonicMs();
    if (news.length > 0) heartbeatAtMs = nowMs + options.heartbeatMs;
    if (nowMs >= endMs || waiting.isAborted()) return false;
    partitions.settle(pass);
    return !partitions.isEmpty;
  }

  for (let nowMs = startMs; !partitions.isEmpty && nowMs < endMs && !waiting.isAborted(); nowMs = clock.monotonicMs()) {
    if (nowMs >= checkAllAtMs) {
      partitions.wakeAll();
      checkAllAtMs = nowMs + options.heartbeatMs;
    }
    if (partitions.ready.size > 0 && !isThrottled()) {
      if (!(yield* sendReady())) return;
      nowMs = clock.monotonicMs();
    }
    const isHeldUp = isThrottled();
    if (isHeldUp) leavePlace();
    if (nowMs >= heartbeatAtMs || isHeldUp) {
      yield fetchMessage([], cursor.encode());
      heartbeatAtMs = clock.monotonicMs() + options.heartbeatMs;
    } else if (partitions.ready.size === 0) {
      leavePlace();
      waiting.wakeAt(Math.min(endMs, heartbeatAtMs));
      await partitions.changed.wait();
      // The writers' acknowledgments leave first, so that they can prepare their next request during this pass.
      if (partitions.ready.size > 1) await new Promise<void>(options.later);
    }
  }
}

function moveCursor(cursor: CursorEncoder, topicId: TopicId, { target, error, nextOffset }: PartitionAnswer): void {
  const entry = cursorEntry({ target, topicId, nextOffset });
  if (error === undefined) cursor.set(entry);
  else if (error.code === 'OFFSET_OUT_OF_RANGE') cursor.delete(entry);
}

/**
 * Sets `changed` when a signal aborts, and at the latest at the time given to `wakeAt`. Waiting for each of many
 * records then creates no timer or listener.
 */
function wakeups(
  { clock, timers, signals }: SubscriptionOptions,
  changed: Wakeup,
): Disposable & { wakeAt(atMs: number): void; isAborted(): boolean } {
  const wake = (): number => {
    changed.set();
    return Number.POSITIVE_INFINITY;
  };
  const alarm = new Alarm({ clock, timers, onRing: wake });
  let isAborted = false;
  const onAbort = (): void => {
    isAborted = true;
    wake();
  };
  const stops = signals.map((signal) => whenAborted(signal, onAbort));
  return {
    isAborted: () => isAborted,
    wakeAt: (atMs) => alarm.at(atMs),
    [Symbol.dispose]() {
      alarm[Symbol.dispose]();
      for (const stop of stops) stop();
    },
  };
}

/**
 * The shortest and longest delay between attempts to get memory. Without this backoff, hundreds of waiting readers
 * would cost more than the active ones.
 */
const [triesFromMs, triesToMs] = [100, 500];

/**
 * Runs a pass, and retries with backoff while other readers' responses fill the memory. Returns undefined if the
 * subscription ends first.
 */
async function readPatiently(
  { fetcher, clock, context, signals }: SubscriptionOptions,
  asks: Iterable<FetchPartitionParams>,
  maxBytes: number,
  endMs: number,
): Promise<ReadPass | undefined> {
  const refusal = { bytes: 0 };
  for (let pauseMs = triesFromMs; ; pauseMs = Math.min(triesToMs, 2 * pauseMs)) {
    try {
      return await fetcher.readAll(asks, maxBytes, context, refusal);
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'LIMIT_EXCEEDED') throw error;
      await fetcher.waitForNews([], Math.min(endMs, clock.monotonicMs() + pauseMs), signals);
      if (isOver(clock, endMs, signals)) return undefined;
    }
  }
}

function isOver(clock: Clock, endMs: number, signals: readonly AbortSignal[]): boolean {
  return clock.monotonicMs() >= endMs || signals.some(({ aborted }) => aborted);
}

/** Builds the read request for a partition. FetchBatch uses it too. */
export function askOf({ target, topicId, nextOffset }: SubscriptionStart): PartitionRead {
  return { target, fetchOffset: nextOffset, maxBytes: 0, leaderEpoch: 0, topicId };
}

/** Converts a position to its cursor entry. */
export function cursorEntry({ target, topicId, nextOffset }: SubscriptionStart): CursorEntry {
  return { topicId, partition: target.partition, nextOffset };
}
