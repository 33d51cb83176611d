/** The pages that are candidates for eviction, least recently used first, and the estimated memory of their jobs. */
import { assert } from '@fleetmq/shared';
import { bytesOfJobs, isWorthEvicting } from '../memory/memory.ts';
import type { TablePage } from '../storage/table-page.ts';

export class LoadedPages {
  bytes = 0;
  readonly #sizes = new Map<TablePage, number>();

  get size(): number {
    return this.#sizes.size;
  }

  /** Call this when a page has been loaded or stored. */
  use(page: TablePage): void {
    this.delete(page);
    const bytes = bytesOfJobs(page.jobs);
    if (!isWorthEvicting(bytes, page.summary === undefined ? 1 : 0)) return;
    this.#sizes.set(page, bytes);
    this.bytes += bytes;
  }

  delete(page: TablePage): void {
    this.bytes -= this.#sizes.get(page) ?? 0;
    this.#sizes.delete(page);
    assert(this.#sizes.size > 0 ? this.bytes > 0 : this.bytes === 0, 'the loaded pages do not add up to their size');
  }

  /** Returns the pages, least recently used first. */
  pages(): Iterable<TablePage> {
    return this.#sizes.keys();
  }
}
