/**
 * Finds a queue's results, and adds up their sizes. The results in memory are found through maps. The summaries of evicted blocks
 * are searched one by one, because an index would double their memory, and nearly all lookups are for a job that has just
 * finished.
 */
import { assert, hashOfId } from '@fleetmq/shared';
import { evictedBlockBytes, evictedResultBytes, keptResultBytes, resultBlockBytes } from '../memory/memory.ts';
import { Heap } from '../scheduling/heap.ts';
import type { JobPosition } from '../values.ts';
import { appendResult, evictBlock, evictedKindOf, type ResultBlock } from './result-block.ts';
import type { JobResult } from './result-codec.ts';

export class ResultIndex {
  /** The newest result in memory with each job ID. */
  readonly byId: Map<string, JobResult> = new Map();
  /** The blocks in memory, in the order in which they were created or loaded. */
  readonly loaded: Set<ResultBlock> = new Set();
  /** The evicted blocks, by slot. */
  readonly evicted: Map<number, ResultBlock> = new Map();
  /** The number and the stored size of all results, including the evicted ones. */
  count = 0;
  size = 0;
  /** The estimated memory of the loaded blocks, and that of the summaries of the evicted ones. */
  loadedBytes = 0;
  evictedBytes = 0;
  /** By partition, and then by offset. */
  readonly #byPosition: Map<number, JobResult>[] = [];
  readonly #blocks = new Heap<ResultBlock>((left, right) => left.lastMs < right.lastMs);

  get oldest(): ResultBlock | undefined {
    return this.#blocks.first;
  }

  /** Returns all blocks, newest first. */
  blocks(): ResultBlock[] {
    return this.#blocks.values().sort((left, right) => right.lastMs - left.lastMs);
  }

  /** Returns undefined unless the result is in memory. */
  get({ partition, offset }: JobPosition): JobResult | undefined {
    return this.#byPosition[partition]?.get(offset);
  }

  evictedAt(position: JobPosition): ResultBlock | undefined {
    for (const block of this.evicted.values()) if (evictedKindOf(block, position) !== undefined) return block;
    return undefined;
  }

  /** Returns the newest evicted block that may have a result with this ID, unless the result in `byId` is newer. */
  evictedWithId(id: string): ResultBlock | undefined {
    const hash = hashOfId(id);
    let newestMs = this.byId.get(id)?.finishedMs ?? -1;
    let newest: ResultBlock | undefined;
    for (const block of this.evicted.values()) {
      if (block.lastMs <= newestMs || !block.summary?.idHashes?.includes(hash)) continue;
      newestMs = block.lastMs;
      newest = block;
    }
    return newest;
  }

  add(block: ResultBlock): void {
    this.#blocks.push(block);
    this.#count(block, 1);
    if (block.summary === undefined) this.loaded.add(block);
    else this.evicted.set(block.slot, block);
    for (const result of block.results) this.#enter(result);
  }

  append(block: ResultBlock, result: JobResult): void {
    this.#blocks.remove(block);
    this.#count(block, -1);
    appendResult(block, result);
    this.#count(block, 1);
    this.#blocks.push(block);
    this.#enter(result);
  }

  evict(block: ResultBlock): void {
    this.delete(block);
    evictBlock(block);
    this.add(block);
  }

  delete(block: ResultBlock): void {
    this.#blocks.remove(block);
    this.#count(block, -1);
    this.loaded.delete(block);
    this.evicted.delete(block.slot);
    assert(this.#blocks.size > 0 || this.loadedBytes + this.evictedBytes === 0, 'results are counted without a block');
    for (const result of block.results) {
      if (this.get(result) === result) this.#byPosition[result.partition]?.delete(result.offset);
      if (this.byId.get(result.id) === result) this.byId.delete(result.id);
    }
  }

  #enter(result: JobResult): void {
    const { partition, offset, finishedMs, id } = result;
    const byOffset = this.#byPosition[partition] ?? new Map<number, JobResult>();
    this.#byPosition[partition] = byOffset;
    byOffset.set(offset, result);
    if (id !== '' && (this.byId.get(id)?.finishedMs ?? 0) <= finishedMs) this.byId.set(id, result);
  }

  #count({ count, size, summary }: ResultBlock, sign: number): void {
    this.count += sign * count;
    this.size += sign * size;
    if (summary === undefined) this.loadedBytes += sign * (resultBlockBytes + keptResultBytes * count + size);
    else this.evictedBytes += sign * (evictedBlockBytes + evictedResultBytes * count);
  }
}
