/**
 * The producer span of one call of `send`, `trySend` or `sendBatch`. It is the creation context of all the call's
 * records, and the parent of the requests that carry them.
 */
import { defaultBatchLimits, type RecordHeader } from '@fleetmq/record';
import { traceHeadersOf } from '@fleetmq/shared';
import type { Span } from '@opentelemetry/api';
import type { OutgoingRecord, Placed, ProducerBatch } from '../producer/batch.ts';
import { allReceipts, type Receipt, receiptOf } from '../producer/receipts.ts';
import { sizeOfHeaders, toHeaders } from '../producer/record-fields.ts';
import type { SendTrace } from '../producer/tracing-hooks.ts';
import { markFailed, messagingAttributes, positionAttributes } from './spans.ts';

/** The sampled sends that have records in a batch. */
export const sendsByBatch: WeakMap<ProducerBatch, Set<Span>> = new WeakMap();

export class SendSpan implements SendTrace {
  readonly #span: Span;
  readonly #headers: readonly RecordHeader[];
  readonly #headerBytes: number;
  readonly #topics = new Set<string>();
  /** The indexes of the call's records in each batch that has no outcome yet. */
  readonly #unsettled = new Map<ProducerBatch, number[]>();
  #records = 0;
  /** The records without an outcome, plus one until the call is closed. */
  #pending = 1;
  #receipt: Receipt | undefined;
  #hasEnded = false;

  constructor(span: Span) {
    this.#span = span;
    this.#headers = toHeaders(traceHeadersOf(span.spanContext()));
    this.#headerBytes = sizeOfHeaders(this.#headers);
  }

  attach<Item extends OutgoingRecord & { readonly topic: string }>(record: Item): Item {
    this.#records++;
    this.#pending++;
    this.#topics.add(record.topic);
    const { headers = [], headerBytes, cost } = record;
    // A forwarded record keeps the context in which it was created.
    const hasContext = headers.some(({ key }) => key === 'traceparent');
    const hasRoom = headers.length + this.#headers.length <= defaultBatchLimits.headersMax;
    // A copy would have another hidden class, which slows the producer's code down for all records.
    Object.assign(record, { trace: this });
    if (hasContext || !hasRoom) return record;
    return Object.assign(record, {
      headers: headers.length === 0 ? this.#headers : [...headers, ...this.#headers],
      headerBytes: headerBytes + this.#headerBytes,
      cost: cost + this.#headerBytes,
    });
  }

  placed({ batch, index }: Placed): void {
    if (!this.#span.isRecording()) return;
    const known = this.#unsettled.get(batch);
    if (known !== undefined) {
      known.push(index);
      return;
    }
    const indexes = [index];
    this.#unsettled.set(batch, indexes);
    sendsByBatch.set(batch, (sendsByBatch.get(batch) ?? new Set<Span>()).add(this.#span));
    void this.#awaitOutcome(batch, indexes);
  }

  refused(error: unknown): void {
    if (!this.#hasEnded) markFailed(this.#span, error);
    this.#countDown();
  }

  close(): void {
    this.#countDown();
  }

  async follow<Result>(call: Promise<Result>): Promise<Result> {
    try {
      const result = await call;
      this.close();
      return result;
    } catch (error) {
      // Some of its records may never have an outcome.
      this.#pending = 1;
      this.refused(error);
      throw error;
    }
  }

  /** Records share their batch's outcome unless it is split or moved, so one receipt usually stands for all of them. */
  async #awaitOutcome(batch: ProducerBatch, indexes: readonly number[]): Promise<void> {
    try {
      const isSplit = !('baseOffset' in (await batch.settled()));
      const receipts = (isSplit ? indexes : indexes.slice(0, 1)).map((index) => receiptOf({ batch, index }));
      [this.#receipt] = await allReceipts(receipts);
    } catch (error) {
      if (!this.#hasEnded) markFailed(this.#span, error);
    }
    this.#unsettled.delete(batch);
    this.#countDown(indexes.length);
  }

  #countDown(count = 1): void {
    this.#pending -= count;
    if (this.#pending > 0 || this.#hasEnded) return;
    this.#hasEnded = true;
    const span = this.#span.setAttributes(messagingAttributes('send'));
    const [topic, otherTopic] = this.#topics;
    if (topic !== undefined && otherTopic === undefined) {
      span.updateName(`send ${topic}`).setAttribute('messaging.destination.name', topic);
    }
    if (this.#records !== 1) span.setAttribute('messaging.batch.message_count', this.#records);
    else if (this.#receipt !== undefined) span.setAttributes(positionAttributes(this.#receipt));
    span.end();
  }
}
