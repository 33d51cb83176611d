/**
 * One partition's result from a leader, which is passed on in portions. A batch that fits into a portion is sent as it is stored. Only
 * the others are opened and sliced, and their records are not decoded.
 */
import {
  BatchSlices,
  type OpenBatch,
  openBatchInBackground,
  readBatchHeader,
  storedInflationLimits,
} from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { PartitionResult } from '../../domain/subscription.ts';
import { fetchBounds } from '../../wire/fetch.ts';
import { joinResult, splitResult } from '../../wire/subscribe.ts';

export interface Portion {
  /** An entry of `FetchResponse.partitions`, with its tag and length. */
  readonly fields: readonly Uint8Array[];
  /** The offset after its last record, or where it starts if it has none. */
  readonly endOffset: number;
}

interface HeldBatch {
  readonly bytes: Uint8Array;
  readonly baseOffset: number;
  readonly endOffset: number;
  readonly recordCount: number;
  /** The size of its records as they would be sent, which grows if it is opened. */
  size: number;
  /** What is left of it, once it has been opened. */
  slices?: BatchSlices;
}

/** In both methods, `from` is the first offset to send, and `allowance` how many offsets the portion may span. They throw CORRUPT_BATCH. */
export class HeldResult {
  readonly result: PartitionResult;
  readonly #head: Uint8Array;
  /** The batches that have not been sent whole, with the next one last. */
  readonly #batches: HeldBatch[];

  constructor(result: PartitionResult) {
    const { head, batches } = splitResult(result.field);
    this.result = result;
    this.#head = head;
    this.#batches = batches.map(heldBatchOf).reverse();
  }

  get isDone(): boolean {
    return this.#batches.length === 0;
  }

  /** Opens the next batch if it has to be sliced. Returns a promise if that happens on another thread. */
  prepare(from: number, allowance: number): Promise<void> | undefined {
    const batch = this.#batches.at(-1);
    if (batch === undefined || batch.slices !== undefined || fits(batch, from, allowance)) return undefined;
    const slice = (opened: OpenBatch): undefined => {
      batch.size = opened.end - opened.start;
      batch.slices = new BatchSlices(opened, from);
    };
    const opening = openBatchInBackground(batch.bytes, { codecs: nodeCodecs, limits: storedInflationLimits });
    return opening instanceof Promise ? opening.then(slice) : slice(opening);
  }

  /** Returns undefined if the next batch needs `prepare`, or does not fit into a response that already has `usedBytes`. */
  take(from: number, allowance: number, usedBytes: number): Portion | undefined {
    const batches: Uint8Array[] = [];
    const heldBefore = this.#batches.length;
    let endOffset = from;
    let bytes = usedBytes;
    for (let next = this.#batches.at(-1); next !== undefined; next = this.#batches.at(-1)) {
      const left = allowance - (endOffset - from);
      if (left <= 0 || (next.slices === undefined && !fits(next, endOffset, left))) break;
      if (bytes > 0 && bytes + next.size > fetchBounds.bytesMax) break;
      const taken = next.slices === undefined ? next : next.slices.take(left);
      if (taken !== undefined) batches.push(taken.bytes);
      bytes += taken?.bytes.length ?? 0;
      if (taken !== undefined && next.recordCount > 0) endOffset = taken.endOffset;
      if (next.slices?.isEmpty === false) break;
      this.#batches.pop();
    }
    if (batches.length === 0 && this.#batches.length === heldBefore && !this.isDone) return undefined;
    return { fields: joinResult(this.#head, batches, this.isDone ? undefined : endOffset), endOffset };
  }
}

function heldBatchOf(bytes: Uint8Array): HeldBatch {
  const { baseOffset, lastOffsetDelta, recordCount } = readBatchHeader(bytes);
  return { bytes, size: bytes.length, baseOffset, endOffset: baseOffset + lastOffsetDelta + 1, recordCount };
}

/** The header of a compacted batch does not show where its last record is, and that is what the member will commit. */
function fits({ baseOffset, endOffset, recordCount }: HeldBatch, from: number, allowance: number): boolean {
  if (recordCount === 0) return true;
  return baseOffset >= from && recordCount <= allowance && recordCount === endOffset - baseOffset;
}
