/**
 * Sends the records of an input, and tracks what became of them so that a failure can name its line and the point to resume from.
 *
 * Records are pipelined, so later ones can be written after an earlier one has failed. To stop exactly at a bad line, a record that
 * the topic might refuse is sent alone and awaited: one that is larger, or has more headers, a higher partition or a timestamp much
 * further ahead, than any that the topic has accepted so far.
 */
import type { Client, DeliveryReport, Producer, ProducerOptions } from '@fleetmq/client';
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { InputRecord, Origin } from './record-reader.ts';

/** The records that were written to one partition, with their first and last offsets. */
export interface Extent {
  readonly partition: number;
  records: number;
  first: number;
  last: number;
}

export interface Rejection {
  /** The earliest record of the input that failed. */
  readonly origin: Origin;
  readonly error: DomainError;
}

export class Upload {
  written = 0;
  failed = 0;
  rejection: Rejection | undefined;
  readonly #producer: Producer;
  readonly #extents = new Map<number, Extent>();
  readonly #rejected = new AbortController();
  /** The largest values tried so far. They start at what nearly every topic accepts. */
  readonly #tried = { bytes: 900, headers: 16, partition: 0, aheadMs: 30_000 };

  constructor(client: Client, options: ProducerOptions<never, never>) {
    const onDelivery = (report: DeliveryReport): void => {
      this.#note(report);
      options.onDelivery?.(report);
    };
    this.#producer = client.producer({ ...options, onDelivery }) as Producer;
  }

  /** Aborts when a record fails. */
  get rejected(): AbortSignal {
    return this.#rejected.signal;
  }

  get extents(): Extent[] {
    return [...this.#extents.values()].sort((a, b) => a.partition - b.partition);
  }

  /** Resolves when the records are buffered, or as soon as one is known to have failed. */
  async send(records: readonly InputRecord[], signal: AbortSignal): Promise<void> {
    const nowMs = Date.now();
    let start = 0;
    for (const [at, record] of records.entries()) {
      if (!this.#isUntried(record, nowMs)) continue;
      for (const run of [records.slice(start, at), [record]]) {
        await this.#enqueue(run, signal);
        await this.#producer.flush();
        if (this.rejection !== undefined) return;
      }
      start = at + 1;
    }
    await this.#enqueue(records.slice(start), signal);
  }

  /** Waits until every record that was sent is written or has failed. */
  close(): Promise<void> {
    return this.#producer.close();
  }

  async #enqueue(records: readonly InputRecord[], signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    let current: InputRecord | undefined;
    function* tracked(): Generator<InputRecord> {
      for (current of records) yield current;
    }
    try {
      await this.#producer.sendBatch(tracked(), { signal });
    } catch (error) {
      if (!isDomainError(error) || signal.aborted || current === undefined) throw error;
      // The producer names the record by its index in this call, which means nothing to the user.
      this.#reject([current.context], new DomainError(error.code, error.message.replace(/^records\[\d+\]: /, '')));
    }
  }

  #isUntried({ key, value, headers = [], partition = 0, timestamp = 0 }: InputRecord, nowMs: number): boolean {
    const tried = this.#tried;
    let bytes = (key?.length ?? 0) + (value?.length ?? 0);
    for (const header of headers) bytes += header[0].length + header[1].length;
    const aheadMs = timestamp - nowMs;
    // Timestamps often rise with every record, so only a doubling counts as new.
    const isFurtherAhead = aheadMs > 2 * tried.aheadMs;
    if (bytes <= tried.bytes && headers.length <= tried.headers && partition <= tried.partition && !isFurtherAhead)
      return false;
    tried.bytes = Math.max(tried.bytes, bytes);
    tried.headers = Math.max(tried.headers, headers.length);
    tried.partition = Math.max(tried.partition, partition);
    if (isFurtherAhead) tried.aheadMs = aheadMs;
    return true;
  }

  #note({ partition, baseOffset = 0, recordCount, contexts, error }: DeliveryReport): void {
    if (error !== undefined) {
      this.#reject(contexts as readonly Origin[], error);
      return;
    }
    const last = baseOffset + recordCount - 1;
    const extent = this.#extents.get(partition) ?? { partition, records: 0, first: baseOffset, last };
    extent.records += recordCount;
    extent.first = Math.min(extent.first, baseOffset);
    extent.last = Math.max(extent.last, last);
    this.#extents.set(partition, extent);
    this.written += recordCount;
  }

  #reject(origins: readonly Origin[], error: DomainError): void {
    const origin = origins[0] as Origin;
    this.failed += origins.length;
    if (this.rejection === undefined || origin.index < this.rejection.origin.index) this.rejection = { origin, error };
    this.#rejected.abort();
  }
}
