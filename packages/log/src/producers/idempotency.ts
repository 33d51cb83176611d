/**
 * The window of idempotency keys, for callers without a producer ID. Within the window, a repeated key gets the
 * original response if the content is the same, and DUPLICATE_REQUEST otherwise. Content is compared by record count
 * and CRC-32.
 *
 * Like the producer table, the window is derived from the frames and their append times. When it is full, it shrinks
 * down to a minimum duration. After that, new keys are rejected, because forgetting one early could admit a duplicate.
 */
import { DomainError } from '@fleetmq/shared';
import { type Aging, assertRoom, forgetOld, isExpired, type LeaderTime } from './aging.ts';

/** The content and location of the batch that was appended with a key. */
export interface KeyedBatch {
  readonly crc: number;
  readonly recordCount: number;
  readonly baseOffset: number;
  readonly appendTimeMs: number;
}

export interface WindowBounds {
  readonly idempotencyWindowMs: number;
  /** A key is remembered for at least this long, however many keys there are. */
  readonly idempotencyWindowMinMs: number;
  readonly idempotencyKeysMax: number;
  readonly idempotencyBytesMax?: number;
}

type WindowAging = Aging<KeyedBatch> & { readonly bytesMax: number };

export class IdempotencyWindow {
  /** The batches by key, oldest first. */
  readonly #batches = new Map<string, KeyedBatch>();
  #aging: WindowAging;
  #bytes = 0;

  constructor(bounds: WindowBounds) {
    this.#aging = agingOf(bounds);
  }

  get size(): number {
    return this.#batches.size;
  }

  entries(): IterableIterator<[string, KeyedBatch]> {
    return this.#batches.entries();
  }

  /** Returns the batch previously appended with this key, or undefined if the key is new. It changes nothing. */
  check(
    key: string,
    content: { readonly crc: number; readonly recordCount: number },
    now: LeaderTime,
  ): KeyedBatch | undefined {
    if (key === '') return undefined;
    const first = this.#batches.get(key);
    if (first === undefined || isExpired(first, now, this.#aging)) {
      const fits = this.#bytes + sizeOf(key) <= this.#aging.bytesMax;
      if (!fits) assertRoom(this.#batches, now.appendTimeMs, this.#aging, 'idempotency keys', this.#toEvict(key));
      return undefined;
    }
    if (first.crc === content.crc && first.recordCount === content.recordCount) return first;
    throw new DomainError(
      'DUPLICATE_REQUEST',
      `idempotency key ${JSON.stringify(key)} was already used for different records`,
    );
  }

  /** Records a batch in the log that has a key. `ledMs` is its `LeaderTime.ledMs` at the time of the append. */
  record(key: string, batch: KeyedBatch, ledMs = Number.POSITIVE_INFINITY): void {
    if (key === '') return;
    if (!this.#batches.delete(key)) this.#bytes += sizeOf(key);
    this.#batches.set(key, batch);
    forgetOld(this.#batches, { appendTimeMs: batch.appendTimeMs, ledMs }, this.#aging, (old) => {
      this.#bytes -= sizeOf(old);
    });
  }

  restore(key: string, batch: KeyedBatch): void {
    this.#bytes += sizeOf(key);
    this.#batches.set(key, batch);
  }

  /** Returns the newest entry that must be evicted before this key fits, by either limit. */
  #toEvict(key: string): KeyedBatch | undefined {
    let [count, bytes] = [this.#batches.size, this.#bytes + sizeOf(key)];
    for (const [old, batch] of this.#batches) {
      bytes -= sizeOf(old);
      if (--count < this.#aging.max || bytes <= this.#aging.bytesMax) return batch;
    }
    return undefined;
  }

  clear(): void {
    this.#batches.clear();
    this.#bytes = 0;
  }

  configure(bounds: WindowBounds): void {
    this.#aging = agingOf(bounds);
  }
}

/** An upper bound of a key's size in a snapshot. */
function sizeOf(key: string): number {
  return 30 + (/^[ -~]*$/.test(key) ? 1 : 3) * key.length;
}

function agingOf(bounds: WindowBounds): WindowAging {
  const { idempotencyKeysMax: max, idempotencyWindowMs: longMs, idempotencyWindowMinMs: shortMs } = bounds;
  return {
    max,
    bytesMax: bounds.idempotencyBytesMax ?? 0,
    longMs,
    shortMs,
    graceMs: longMs,
    timeOf: ({ appendTimeMs }) => appendTimeMs,
  };
}
