/**
 * Keeps the messages that a Pull has read ahead, so that small calls within a large batch share one fetch and one
 * decompression. It is only a cache: any call can miss it, and all readers of a partition share it.
 */
import { assert, type Clock, lruUser, type MemoryBudget } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import type { MessageRun } from '../../domain/messages/page.ts';

/** Limits how long a deleted record can still be delivered. */
const keepMs = 10_000;
/** Limits the search within a partition. */
const runsPerPartitionMax = 64;

export class RunCache {
  readonly #clock: Clock;
  readonly #byKey = new Map<string, Set<MessageRun>>();
  readonly #runs: LRUCache<MessageRun, { readonly key: string; readonly untilMs: number }>;

  constructor(bytesMax: number, clock: Clock, memoryBudget: MemoryBudget) {
    this.#clock = clock;
    this.#runs = new LRUCache({
      maxSize: bytesMax,
      sizeCalculation: (_, { bytes, offsets }) => 512 + bytes.buffer.byteLength + 16 * offsets.length,
      dispose: ({ key }, run) => {
        const runs = this.#byKey.get(key);
        runs?.delete(run);
        if (runs?.size === 0) this.#byKey.delete(key);
      },
    });
    memoryBudget.join('pull-cache', lruUser(this.#runs));
  }

  /** `key` identifies a partition's log and the encoding. */
  find(key: string, offset: number): MessageRun | undefined {
    for (const run of this.#byKey.get(key) ?? []) {
      if (offset < run.from || offset >= run.to) continue;
      const entry = this.#runs.get(run);
      assert(entry !== undefined, 'an evicted run is still listed for its partition');
      if (entry.untilMs > this.#clock.monotonicMs()) return run;
      this.#runs.delete(run);
    }
    return undefined;
  }

  /** The run is not used after the monotonic time `expiresAtMs`. */
  add(key: string, run: MessageRun, expiresAtMs: number): void {
    const untilMs = Math.min(expiresAtMs, this.#clock.monotonicMs() + keepMs);
    if (!this.#runs.set(run, { key, untilMs }).has(run)) return;
    const runs = this.#byKey.getOrInsertComputed(key, () => new Set()).add(run);
    if (runs.size > runsPerPartitionMax) this.#runs.delete(runs.values().next().value as MessageRun);
  }
}
