/**
 * Holds the batches that were received but not yet delivered, in order of arrival. The fetcher waits for capacity
 * before it reads the next response, so flow control holds the servers back. The limit is `bytesMax` plus one response
 * per stream.
 *
 * The buffer ends once, cleanly or with an error, and its batches are delivered before that end.
 */
import { type DomainError, Ring } from '@fleetmq/shared';
import { cancelled } from '../rpc/errors.ts';
import type { PartitionProgress } from './progress.ts';
import type { BufferedBatch } from './record.ts';

export class ReceiveBuffer {
  readonly #bytesMax: number;
  /** Limited by bytes, not by count. It keeps no reference to a removed batch, so only the caller retains it. */
  readonly #batches = new Ring<BufferedBatch>(Number.POSITIVE_INFINITY);
  /** Batches of paused partitions. They count toward the limit but are not delivered. */
  readonly #parked = new WeakMap<PartitionProgress, BufferedBatch[]>();
  #bytes = 0;
  #end: { readonly error: DomainError | undefined } | undefined;
  #reader: (() => void) | undefined;
  #roomWaiters: (() => void)[] = [];

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The number of batches, including stale ones. */
  get count(): number {
    return this.#batches.size;
  }

  /** Whether the buffer is applying backpressure to the servers. */
  get isFull(): boolean {
    return this.#bytes >= this.#bytesMax;
  }

  /** Whether the buffer has stopped accepting batches. */
  get hasEnded(): boolean {
    return this.#end !== undefined;
  }

  push(batch: BufferedBatch): void {
    if (this.#end !== undefined) return;
    this.#batches.push(batch);
    this.#bytes += batch.size;
    this.#wakeReader();
  }

  /** Adds a batch from a server, or parks it if its partition is parked. */
  receive(batch: BufferedBatch): void {
    const parked = batch.progress.isParked ? this.#parked.get(batch.progress) : undefined;
    if (parked === undefined) {
      this.push(batch);
      return;
    }
    parked.push(batch);
    this.#bytes += batch.size;
  }

  /** Parks the batches of these partitions. `rest` has already left the buffer, and is parked ahead of the others. */
  park(partitions: readonly PartitionProgress[], rest: BufferedBatch | undefined): void {
    const parking = new Map(partitions.map((progress) => [progress, [] as BufferedBatch[]]));
    const setAside = (batch: BufferedBatch): boolean => {
      const { progress, generation } = batch;
      const parked = generation === progress.generation ? parking.get(progress) : undefined;
      parked?.push(batch);
      return parked !== undefined;
    };
    if (rest !== undefined && setAside(rest)) this.#bytes += rest.size;
    this.#removeWhere(setAside);
    for (const [progress, batches] of parking) {
      progress.park();
      const parked = batches.map((batch) => ({ ...batch, generation: progress.generation }));
      this.#parked.set(progress, parked);
    }
  }

  /** Makes a partition's parked batches available for delivery again. */
  unpark(progress: PartitionProgress): void {
    const parked = this.#parked.get(progress) ?? [];
    this.#parked.delete(progress);
    for (const batch of parked) {
      this.#bytes -= batch.size;
      this.push(batch);
    }
  }

  /** Removes and returns the next batch that is not stale, if there is one. */
  shift(): BufferedBatch | undefined {
    for (let batch = this.#batches.shift(); batch !== undefined; batch = this.#batches.shift()) {
      this.#bytes -= batch.size;
      if (batch.generation !== batch.progress.generation) continue;
      this.#offerRoom();
      return batch;
    }
    this.#offerRoom();
    return undefined;
  }

  /** Returns the batch at `index` from the front, even if it is stale. */
  peek(index: number): BufferedBatch | undefined {
    return this.#batches.at(index);
  }

  /** Resolves when there may be a batch to `shift`, or the buffer has ended. Only one reader may wait at a time. */
  async news(): Promise<{ readonly error: DomainError | undefined } | undefined> {
    if (this.#batches.size === 0 && this.#end === undefined) {
      await new Promise<void>((resolve) => {
        this.#reader = resolve;
      });
    }
    return this.#batches.size === 0 ? this.#end : undefined;
  }

  /** Resolves when the buffer has capacity for another response. */
  async room(signal: AbortSignal): Promise<void> {
    while (this.isFull && this.#end === undefined && !signal.aborted) {
      await new Promise<void>((resolve) => {
        const settle = (): void => {
          signal.removeEventListener('abort', settle);
          resolve();
        };
        this.#roomWaiters.push(settle);
        signal.addEventListener('abort', settle, { once: true });
      });
    }
    if (signal.aborted) throw cancelled(signal.reason);
  }

  /** Drops all outdated batches and the parked ones of these partitions, so that their memory is free at once. */
  dropOutdated(partitions: readonly PartitionProgress[]): void {
    this.#removeWhere(({ progress, generation, size }) => {
      if (generation !== progress.generation) this.#bytes -= size;
      return generation !== progress.generation;
    });
    for (const progress of partitions) {
      for (const { size } of this.#parked.get(progress)?.splice(0) ?? []) this.#bytes -= size;
    }
    this.#offerRoom();
  }

  /** Ends the buffer. Only the first call has an effect. */
  finish(error?: DomainError): void {
    if (this.#end !== undefined) return;
    this.#end = { error };
    this.#wakeReader();
    this.#wakeWaiters();
  }

  /** Visits every batch, so callers handle all their partitions in one call. */
  #removeWhere(isRemoved: (batch: BufferedBatch) => boolean): void {
    for (let left = this.#batches.size; left > 0; left--) {
      const batch = this.#batches.shift() as BufferedBatch;
      if (!isRemoved(batch)) this.#batches.push(batch);
    }
  }

  #wakeReader(): void {
    const reader = this.#reader;
    this.#reader = undefined;
    reader?.();
  }

  #offerRoom(): void {
    if (!this.isFull) this.#wakeWaiters();
  }

  #wakeWaiters(): void {
    const waiters = this.#roomWaiters;
    this.#roomWaiters = [];
    for (const wake of waiters) wake();
  }
}
