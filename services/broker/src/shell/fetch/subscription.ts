/**
 * Serves one Subscribe call for given partitions. It reads them in rotation, sends what is available, waits for more,
 * sends heartbeats while idle, and ends cleanly at its maximum age or when the server drains.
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
import { type CursorEntry, encodeCursor } from '@fleetmq/metadata';
import { type Checksum, type Clock, isDomainError, type TopicId, type TopicPartitionName } from '@fleetmq/shared';
import type { RawMessage } from '@fleetmq/shared/runtime';
import { encodeFetchAnswer, type FetchPartitionParams, fetchMessage, type PartitionAnswer } from '../../wire/fetch.ts';
import type { Fetcher, ReadContext, ReadPass } from './fetcher.ts';
import type { ReaderAdmission } from './reader-admission.ts';

export interface SubscriptionStart {
  readonly target: TopicPartitionName;
  readonly topicId: TopicId;
  readonly nextOffset: number;
}

export interface SubscriptionOptions {
  readonly fetcher: Pick<Fetcher, 'hasNews' | 'readAll' | 'waitForNews'>;
  readonly readerAdmission: Pick<ReaderAdmission, 'enter'>;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly starts: readonly SubscriptionStart[];
  readonly maxBytes: number;
  readonly heartbeatMs: number;
  readonly maxAgeMs: number;
  readonly context: ReadContext;
  /** The caller's own signal, and that of the server's drain. */
  readonly signals: readonly AbortSignal[];
  readonly onSent: (bytes: number) => void;
  /** Ends the call of a reader that does not read, when its memory is needed. */
  readonly giveUp: () => void;
}

interface Reading extends SubscriptionStart {
  nextOffset: number;
}

const firstBytes = 64 * 1024;
/** A reader is a newcomer until it has taken so many long answers: a gateway takes the first one whether its own reader reads or not. */
const newcomerAnswers = 2;

/** The answers of the subscription, each as pieces. Bytes of an answer are held until the next one is asked for. */
export async function* runSubscription(options: SubscriptionOptions): AsyncGenerator<RawMessage, void, undefined> {
  const leavePlace = await options.readerAdmission.enter(options.context.holder);
  try {
    if (!isOver(options.clock, Number.POSITIVE_INFINITY, options.signals)) yield* readOn(options, leavePlace);
  } finally {
    leavePlace();
  }
}

async function* readOn(
  options: SubscriptionOptions,
  leavePlace: () => void,
): AsyncGenerator<RawMessage, void, undefined> {
  const { fetcher, clock, signals } = options;
  const readings = options.starts.map((start): Reading => ({ ...start }));
  const places = new Set(readings);
  const cursor = (): Uint8Array => encodeCursor([...places].map(cursorEntry), options.checksum);
  const endMs = clock.monotonicMs() + options.maxAgeMs;
  let first = 0;
  let heartbeatMs = 0;
  let answers = 0;
  let answerBytes = firstBytes;
  while (readings.length > 0) {
    // Each pass begins with another partition, so that a full answer starves none.
    first = (first + 1) % readings.length;
    const asks = [...readings.slice(first), ...readings.slice(0, first)].map(askOf);
    const pass = await readPatiently(options, asks, Math.min(options.maxBytes, answerBytes), endMs);
    if (pass === undefined) return;
    if (pass.bytes <= firstBytes || answers === newcomerAnswers) leavePlace();
    answers++;
    try {
      const news = pass.answers.filter(({ error, batches }) => error !== undefined || batches.length > 0);
      if (news.length > 0) {
        note(readings, places, news);
        pass.held.watch(options.giveUp);
        yield fetchMessage(news, cursor());
        options.onSent(pass.bytes);
        answerBytes = Math.min(options.maxBytes, 4 * answerBytes);
        heartbeatMs = clock.monotonicMs() + options.heartbeatMs;
      }
      pass.held.release();
      if (isOver(clock, endMs, signals)) return;
      if (news.length > 0 || fetcher.hasNews(pass.answers)) continue;
    } finally {
      pass.held.drop();
    }
    if (clock.monotonicMs() >= heartbeatMs) {
      yield encodeFetchAnswer([], cursor());
      heartbeatMs = clock.monotonicMs() + options.heartbeatMs;
    } else await fetcher.waitForNews(asks, Math.min(endMs, heartbeatMs), signals);
    if (isOver(clock, endMs, signals)) return;
  }
}

/** Between two tries for memory: from the first to the second. Hundreds of readers that wait cost more than those that read otherwise. */
const [triesFromMs, triesToMs] = [100, 500];

/** A pass, or another try a little later while other readers' answers fill the memory; undefined at the end. */
async function readPatiently(
  { fetcher, clock, context, signals }: SubscriptionOptions,
  asks: readonly FetchPartitionParams[],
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

/** Also what a FetchBatch asks of a partition. */
export function askOf({ target, topicId, nextOffset }: SubscriptionStart): FetchPartitionParams {
  return { target, fetchOffset: nextOffset, maxBytes: 0, leaderEpoch: 0, topicId };
}

/** Moves each reading behind its answer; one that failed is left out from now on. */
function note(readings: Reading[], places: Set<Reading>, news: readonly PartitionAnswer[]): void {
  for (const answer of news) {
    const index = readings.findIndex(({ target }) => target === answer.target);
    const reading = readings[index];
    if (reading === undefined) continue;
    if (answer.error === undefined) reading.nextOffset = answer.nextOffset;
    else readings.splice(index, 1);
    if (answer.error?.code === 'OFFSET_OUT_OF_RANGE') places.delete(reading);
  }
}

/** A place as the cursor names it. */
export function cursorEntry({ target, topicId, nextOffset }: SubscriptionStart): CursorEntry {
  return { topicId, partition: target.partition, nextOffset };
}
