/**
 * The window of idempotency keys, for callers without a producer ID. Within the window, a repeated key gets the
 * original response if the content is the same, and DUPLICATE_REQUEST otherwise. Content is compared by record count
 * and CRC-32.
 *
 * Like the producer table, the window is derived from the frames and their append times. When it is full, it shrinks
 * down to a minimum duration. After that it grows, because forgetting a key early could admit a duplicate, and it rejects
 * new keys only at `idempotencyBytesMax`.
 */
import { DomainError, type WireReader, type WireWriter } from '@fleetmq/shared';
import { type Aging, assertRoom, forgetOld, isExpired, type LeaderTime } from './aging.ts';
import type { EntryCodec } from './packed-entries.ts';
import { RecencyMap } from './recency-map.ts';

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

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

const keyCodec: EntryCodec<string, KeyedBatch> = {
  // This is FNV-1a.
  hash(key) {
    let hash = 0x811c9dc5;
    for (let i = 0; i < key.length; i++) hash = Math.imul(hash ^ key.charCodeAt(i), 0x01000193);
    return hash;
  },
  write(writer, key, batch) {
    const bytes = encoder.encode(key);
    writer.varint(bytes.length).raw(bytes);
    writer.varint(batch.crc).varint(batch.recordCount).varint(batch.baseOffset).varint(batch.appendTimeMs);
  },
  read(reader) {
    const key = decoder.decode(reader.view());
    const crc = reader.varint();
    const recordCount = reader.varint();
    return [key, { crc, recordCount, baseOffset: reader.varint(), appendTimeMs: reader.varint() }];
  },
};

export class IdempotencyWindow {
  /** The batches by key, oldest first. */
  readonly #batches = new RecencyMap(keyCodec);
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

  *entriesBelow(offset: number): Generator<[string, KeyedBatch]> {
    for (const entry of this.entries()) {
      if (entry[1].baseOffset >= offset) return;
      yield entry;
    }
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
    for (const [old, batch] of this.entries()) {
      bytes -= sizeOf(old);
      if (--count < this.#aging.max || bytes <= this.#aging.bytesMax) return batch;
    }
    return undefined;
  }

  clear(): void {
    this.#batches.clear();
    this.#bytes = 0;
  }

  replaceWith(other: IdempotencyWindow): void {
    this.#batches.replaceWith(other.#batches);
    this.#bytes = other.#bytes;
  }

  write(writer: WireWriter): void {
    this.#batches.write(writer);
  }

  read(reader: WireReader): void {
    this.#batches.read(reader, (key) => {
      this.#bytes += sizeOf(key);
    });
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
