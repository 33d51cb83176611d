/**
 * Predicts the next fetch of a connection with a backlog, and reads it while the client processes the previous response.
 * It reads only after a correct prediction, so a client that seeks or varies its partitions causes no extra work.
 *
 * Invariant: a result is served only to the request that it was read for, and only after the leaders have confirmed, since
 * that request arrived, that its offsets are still in the log.
 */
import { errorCodes } from '@fleetmq/kafka';
import { formatTopicPartition, viewOf } from '@fleetmq/shared';
import type { Result } from '../../wire/entries.ts';
import { readFetchResult } from '../../wire/fetch.ts';
import { LateReads } from '../fetch/late-reads.ts';
import { type FetchPlan, type FilledSlots, fetchStored, fillSlots, type Slot } from './fetch-read.ts';
import type { ReadAheads } from './read-aheads.ts';
import type { KafkaSession } from './session.ts';

/** Where a Kafka batch has these fields. Its length counts from `body`. */
const batchHeader = { length: 8, body: 12, lastOffsetDelta: 23 };

interface Prediction {
  readonly key: string;
  readonly plan: FetchPlan;
  /** The same partitions at their last known high watermarks. */
  readonly ends: readonly Slot[];
}

export class NextFetch {
  readonly #session: KafkaSession;
  readonly #readAheads: ReadAheads<FilledSlots>;
  #prediction: Prediction | undefined;
  #wasCorrect = false;

  constructor(session: KafkaSession, readAheads: ReadAheads<FilledSlots>) {
    this.#session = session;
    this.#readAheads = readAheads;
  }

  /** Call this with each fetch once its slots have their results. */
  predictFrom(served: FetchPlan): void {
    const { slots, bytesMax, clientBytesMax } = served;
    // If the client's own limit applies, the response depends on the order of its next request.
    if (bytesMax >= clientBytesMax || !slots.some(({ hasMore }) => hasMore) || !slots.every(isRead)) return;
    const plan = { ...served, waitMs: 0, slots: slots.map((slot) => movedTo(slot, offsetAfter(slot))) };
    const ends = slots.map((slot) => movedTo(slot, slot.result?.highWatermark ?? 0n));
    this.#prediction = { key: this.#keyOf(plan), plan, ends };
  }

  /** Call this once the response has been sent. */
  readAhead(): void {
    const session = this.#session;
    const { node, fetchQueue } = session;
    const plan = this.#prediction?.plan;
    if (plan === undefined || !this.#wasCorrect || fetchQueue.isBusy) return;
    this.#wasCorrect = false;
    this.#readAheads.start(this, plan.bytesMax, (leases) =>
      fetchQueue.run(() => fillSlots({ session, leases, lateReads: new LateReads(node.ports.timers) }, plan)),
    );
  }

  /** Sets the results of the slots from what was read ahead. Returns undefined if the caller has to read them. */
  async take(plan: FetchPlan): Promise<FilledSlots | undefined> {
    const prediction = this.#prediction;
    this.#wasCorrect = prediction !== undefined && prediction.key === this.#keyOf(plan);
    const filled = prediction && this.#wasCorrect ? await this.#confirm(prediction) : undefined;
    const leases = filled && this.#readAheads.take(this);
    this.forget();
    if (filled === undefined || leases === undefined) return undefined;
    this.#session.responseLeases.push(...leases);
    const byName = new Map(filled.order.map((slot) => [nameOf(slot), slot]));
    for (const slot of plan.slots) Object.assign(slot, byName.get(nameOf(slot)));
    return filled;
  }

  forget(): void {
    this.#prediction = undefined;
    this.#readAheads.drop(this);
  }

  /** Fetches at the ends of the partitions, which returns their current offsets and at most one new batch per leader. */
  async #confirm({ key, plan, ends }: Prediction): Promise<FilledSlots | undefined> {
    const session = this.#session;
    const pending = this.#readAheads.peek(this);
    if (pending === undefined) return undefined;
    const reader = { session, lateReads: new LateReads<Result>(session.node.ports.timers) };
    const [filled, { results, release }] = await Promise.all([
      pending,
      fetchStored(reader, { ...plan, slots: ends, bytesMax: 1 }, 1),
    ]);
    const isCurrent = plan.slots.every((slot, index) => refresh(slot, results[index] as Uint8Array));
    release();
    return isCurrent && key === this.#keyOf(plan) ? filled : undefined;
  }

  /** Everything that a response depends on, apart from the logs. A new leader may have truncated its log. */
  #keyOf({ slots, version, isolationLevel, bytesMax, clientBytesMax }: FetchPlan): string {
    const { image } = this.#session;
    const partitions = slots.map((slot) => {
      const topicId = image.topicByName(slot.topic)?.topicId;
      const leaderEpoch = topicId && image.partition(topicId, slot.partition)?.leaderEpoch;
      return `${topicId} ${slot.topicId} ${slot.partition} ${leaderEpoch} ${slot.fetchOffset} ${slot.partitionMaxBytes}`;
    });
    return `${version} ${isolationLevel} ${bytesMax} ${clientBytesMax} ${partitions.sort()}`;
  }
}

/** Updates the offsets in the slot's result from its leader's response. Returns false if it must not be served. */
function refresh(slot: Slot, response: Uint8Array): boolean {
  if (response.length === 0 || !isRead(slot)) return false;
  const current = readFetchResult(response);
  if (current.code !== 'OK' || current.logStartOffset > slot.fetchOffset) return false;
  for (const name of ['highWatermark', 'lastStableOffset', 'logStartOffset'] as const)
    if (current[name] > (slot.result?.[name] ?? 0n)) slot.result = { ...slot.result, [name]: BigInt(current[name]) };
  return true;
}

function isRead({ result }: Slot): boolean {
  return result !== undefined && (result.errorCode ?? errorCodes.NONE) === errorCodes.NONE;
}

function movedTo({ topic, topicId, partition, partitionMaxBytes }: Slot, fetchOffset: bigint): Slot {
  return { topic, topicId, partition, partitionMaxBytes, fetchOffset, result: undefined };
}

function offsetAfter({ fetchOffset, result }: Slot): bigint {
  const view = viewOf(result?.records ?? new Uint8Array(0));
  let offset = fetchOffset;
  for (let at = 0; at < view.byteLength; at += batchHeader.body + view.getInt32(at + batchHeader.length))
    offset = view.getBigInt64(at) + BigInt(view.getInt32(at + batchHeader.lastOffsetDelta) + 1);
  return offset;
}

function nameOf({ topic, partition }: Slot): string {
  return formatTopicPartition(topic, partition);
}
