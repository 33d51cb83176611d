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
}

export class IdempotencyWindow {
  /** The batches by key, oldest first. */
  readonly #batches = new Map<string, KeyedBatch>();
  #aging: Aging<KeyedBatch>;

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
      assertRoom(this.#batches, now.appendTimeMs, this.#aging, 'idempotency keys');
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
    this.#batches.delete(key);
    this.#batches.set(key, batch);
    forgetOld(this.#batches, { appendTimeMs: batch.appendTimeMs, ledMs }, this.#aging);
  }

  restore(key: string, batch: KeyedBatch): void {
    this.#batches.set(key, batch);
  }

  clear(): void {
    this.#batches.clear();
  }

  configure(bounds: WindowBounds): void {
    this.#aging = agingOf(bounds);
  }
}

function agingOf(bounds: WindowBounds): Aging<KeyedBatch> {
  const { idempotencyKeysMax: max, idempotencyWindowMs: longMs, idempotencyWindowMinMs: shortMs } = bounds;
  return { max, longMs, shortMs, graceMs: longMs, timeOf: ({ appendTimeMs }) => appendTimeMs };
}
