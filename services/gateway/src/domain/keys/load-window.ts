/**
 * Limits how many of one subscription's readers load a block at once. A lookup returns at least one record, however large, so
 * loading every partition at once could read far more than the subscriber will ever take. Like TCP's window, the limit grows by one
 * with each small block, and a large block lowers it at once.
 */
import { assert } from '@fleetmq/shared';

/** With two, one partition that has no leader does not hold up the others. */
const firstLoadsMax = 2;
const windowBytes = 1024 * 1024;

export class LoadWindow<Reader> {
  readonly #loading = new Set<Reader>();
  readonly #deferred = new Set<Reader>();
  #loadsMax = firstLoadsMax;

  /** Returns whether the reader may load now. If not, `takeDeferred` will return it. */
  begin(reader: Reader): boolean {
    assert(!this.#loading.has(reader), 'a reader loads one block at a time');
    const mayLoad = this.#loading.size < this.#loadsMax;
    (mayLoad ? this.#loading : this.#deferred).add(reader);
    return mayLoad;
  }

  /** `bytes` is 0 if the load has failed. */
  end(reader: Reader, bytes: number): void {
    this.#loading.delete(reader);
    this.#loadsMax = Math.max(1, Math.min(this.#loadsMax + 1, Math.floor(windowBytes / bytes)));
  }

  /** Removes and returns the oldest deferred readers that could load now. */
  takeDeferred(): Reader[] {
    const count = Math.max(0, this.#loadsMax - this.#loading.size);
    const readers = [...this.#deferred.values().take(count)];
    for (const reader of readers) this.#deferred.delete(reader);
    return readers;
  }

  get hasDeferred(): boolean {
    return this.#deferred.size > 0;
  }
}
