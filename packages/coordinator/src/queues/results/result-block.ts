/**
 * A block holds the results that share one record in the state log. An evicted block keeps only what is needed to find its
 * results: their positions, and hashes of their IDs.
 */
import { assert, hashOfId } from '@fleetmq/shared';
import type { HeapItem } from '../scheduling/heap.ts';
import type { JobPosition } from '../values.ts';
import { type JobResult, resultKinds, sizeOfResult } from './result-codec.ts';

export interface ResultBlock extends HeapItem<ResultBlock> {
  readonly slot: number;
  /** When its earliest and its latest job finished. */
  firstMs: number;
  lastMs: number;
  count: number;
  size: number;
  /** Empty while the block is evicted. */
  results: JobResult[];
  /** Present exactly while the block is evicted. */
  summary: BlockSummary | undefined;
}

interface BlockSummary {
  readonly startOffset: number;
  readonly endOffset: number;
  /** These three have one element for each result. Each character of `kinds` is a digit, which is an index into `resultKinds`. */
  readonly offsets: number[];
  readonly partitions: readonly number[];
  readonly kinds: string;
  readonly idHashes: Uint32Array | undefined;
}

/** In a summary, this replaces the offset of a result that will be dropped when the block is loaded. */
const invalid = -1;

export function blockOf(slot: number, results: readonly JobResult[]): ResultBlock {
  const firstMs = results[0]?.finishedMs ?? 0;
  const block = {
    slot,
    firstMs,
    lastMs: firstMs,
    count: 0,
    size: 0,
    results: [],
    summary: undefined,
    heap: undefined,
    heapIndex: 0,
  };
  for (const result of results) appendResult(block, result);
  return block;
}

export function appendResult(block: ResultBlock, result: JobResult): void {
  assert(block.summary === undefined, 'an evicted block of results was changed');
  block.results.push(result);
  block.firstMs = Math.min(block.firstMs, result.finishedMs);
  block.lastMs = Math.max(block.lastMs, result.finishedMs);
  block.count++;
  block.size += sizeOfResult(result);
}

export function evictBlock(block: ResultBlock): void {
  const { results } = block;
  const offsets = results.map(({ offset }) => offset);
  const hashes = results.flatMap(({ id }) => (id === '' ? [] : hashOfId(id)));
  block.results = [];
  block.summary = {
    startOffset: Math.min(...offsets),
    endOffset: Math.max(...offsets) + 1,
    offsets,
    partitions: results.map(({ partition }) => partition),
    kinds: results.map(({ kind }) => resultKinds.indexOf(kind)).join(''),
    idHashes: hashes.length === 0 ? undefined : new Uint32Array(hashes),
  };
}

/** Returns the kind of the job's result, or undefined unless the block is evicted and has a result for that job. */
export function evictedKindOf(
  { summary }: ResultBlock,
  { partition, offset }: JobPosition,
): JobResult['kind'] | undefined {
  if (summary === undefined || offset < summary.startOffset || offset >= summary.endOffset) return undefined;
  const { offsets, partitions, kinds } = summary;
  for (let index = offsets.indexOf(offset); index >= 0; index = offsets.indexOf(offset, index + 1)) {
    if (partitions[index] === partition) return resultKinds[Number(kinds[index])];
  }
  return undefined;
}

export function hasEvictedDuplicates({ summary }: ResultBlock): boolean {
  return summary?.kinds.includes(String(resultKinds.indexOf('duplicate'))) === true;
}

/** Hides the results of an evicted block that are not valid, and returns whether any result is hidden. */
export function markInvalid(
  { offsets, partitions }: BlockSummary,
  isValid: (position: JobPosition) => boolean,
): boolean {
  for (const [index, offset] of offsets.entries()) {
    if (!isValid({ partition: partitions[index] as number, offset })) offsets[index] = invalid;
  }
  return offsets.includes(invalid);
}

/** Returns the stored results of an evicted block, without those that `markInvalid` has hidden. */
export function validOf({ summary }: ResultBlock, stored: readonly JobResult[]): JobResult[] {
  assert(summary?.offsets.length === stored.length, 'a block of results has changed while it was evicted');
  return stored.filter((_, index) => summary.offsets[index] !== invalid);
}
