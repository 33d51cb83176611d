/**
 * A query's progress in one partition: the offsets that it has yet to read, and the matches that it has yet to send.
 *
 * Brokers only read forward and by size. A backward scan therefore estimates the offset from which a fetch will just
 * reach the part that it has already read, and tries again from a later offset if the fetch falls short.
 */
import type { Chunk, ChunkResult, Match } from '@fleetmq/query';
import { FrameCursor } from '@fleetmq/record';
import type { TopicId, TopicPartitionName } from '@fleetmq/shared';

/** The offsets from `low` up to, but not including, `high`. */
export interface OffsetRange extends TopicPartitionName {
  readonly topicId: TopicId;
  readonly low: number;
  readonly high: number;
}

export interface FetchRange extends TopicPartitionName {
  readonly offset: number;
  readonly maxBytes: number;
}

/**
 * Reads start small, so that a query with a low limit is cheap, and double in size each time one is fully consumed. They
 * stop growing where their matches would not fit, because the rest would be fetched again, perhaps from tiered storage.
 */
const readBytes = { min: 8 * 1024, first: 64 * 1024, max: 1024 * 1024 };
const firstBackwardSpan = 64;

export class PartitionScan implements OffsetRange {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly partition: number;
  low: number;
  /** Infinity once a query is live. */
  high: number;
  /** The timestamp of the last record that was read, whether or not it matched. */
  lastTimestampMs: number | undefined;
  bufferedBytes = 0;
  readonly #isBackward: boolean;
  readonly #bytesMax: number;
  /** The next match is the last element. */
  #matches: Match[] = [];
  #targetBytes: number;
  #backward: { readonly span: number; readonly maxBytes: number };
  /** The size of the largest batch in the last chunk. */
  #batchBytes = 0;

  constructor(
    { topic, topicId, partition, low, high }: OffsetRange,
    isBackward: boolean,
    bytesMax: number = readBytes.max,
  ) {
    this.topic = topic;
    this.topicId = topicId;
    this.partition = partition;
    this.low = low;
    this.high = Math.max(low, high);
    this.#isBackward = isBackward;
    this.#bytesMax = bytesMax;
    this.#targetBytes = Math.min(readBytes.first, bytesMax);
    this.#backward = { span: firstBackwardSpan, maxBytes: this.#targetBytes };
  }

  get hasMatches(): boolean {
    return this.#matches.length > 0;
  }

  get isFinished(): boolean {
    return this.low >= this.high && !this.hasMatches;
  }

  /** The scan with the lowest rank has the query's next result, or has to be read to find out. */
  get rank(): number {
    const timestampMs = this.#matches.at(-1)?.timestampMs ?? this.lastTimestampMs;
    if (timestampMs === undefined) return Number.NEGATIVE_INFINITY;
    return this.#isBackward ? -timestampMs : timestampMs;
  }

  /** The offsets that a later query must read to continue after the matches that have been taken. */
  get remainder(): OffsetRange {
    const { topic, topicId, partition, low, high } = this;
    const next = this.#matches.at(-1)?.offset;
    if (next === undefined) return { topic, topicId, partition, low, high };
    return { topic, topicId, partition, low: this.#isBackward ? low : next, high: this.#isBackward ? next + 1 : high };
  }

  take(): Match | undefined {
    const match = this.#matches.pop();
    // Matches share the memory of the evaluator's response, which is freed only with the last of them.
    if (!this.hasMatches) this.bufferedBytes = 0;
    return match;
  }

  nextFetch(): FetchRange {
    const { topic, partition, low, high } = this;
    if (!this.#isBackward) return { topic, partition, offset: low, maxBytes: this.#targetBytes };
    return { topic, partition, offset: Math.max(low, high - this.#backward.span), maxBytes: this.#backward.maxBytes };
  }

  /** Returns the part of the batches from `nextFetch` to evaluate, or undefined if a backward fetch fell short. */
  chunkOf(frames: Uint8Array): Chunk | undefined {
    const { topic, partition } = this;
    const fetchOffset = this.nextFetch().offset;
    let [low, high, end, largestBytes] = [fetchOffset, fetchOffset, 0, 0];
    for (const cursor = new FrameCursor(frames); high < this.high && cursor.next() === 'frame'; end = cursor.end) {
      // The first batch may start before the fetch offset, and would otherwise have to be fetched again.
      low = Math.max(this.low, Math.min(low, cursor.trailer.baseOffset));
      high = Math.min(this.high, cursor.trailer.endOffset);
      largestBytes = Math.max(largestBytes, cursor.end - cursor.start);
    }
    if (this.#isBackward && high < this.high) {
      const fitting = Math.floor(((high - low) * this.#backward.maxBytes) / (1.125 * Math.max(1, end)));
      const span = Math.min(this.high - high, Math.ceil((this.high - fetchOffset) / 2), Math.max(1, fitting));
      this.#backward = { ...this.#backward, span };
      return undefined;
    }
    this.#batchBytes = largestBytes;
    return { topic, partition, frames: frames.subarray(0, end), low, high };
  }

  /** Applies the evaluator's result for a chunk. All earlier matches must have been taken. */
  advance(chunk: Chunk, { matches, position, lastTimestampMs }: ChunkResult, matchBytesMax: number): void {
    if (this.#isBackward) this.high = position;
    else this.low = position;
    this.#matches = matches.toReversed();
    this.bufferedBytes = matches.reduce((sum, { bytes }) => sum + bytes, 0);
    this.lastTimestampMs = lastTimestampMs ?? this.lastTimestampMs;
    const offsets = chunk.high - chunk.low;
    const scanned = this.#isBackward ? chunk.high - position : position - chunk.low;
    const bytesPerOffset = chunk.frames.length / offsets;
    const paced = scanned === offsets ? 2 * this.#targetBytes : Math.floor(this.#targetBytes / 2);
    const fitting =
      this.bufferedBytes > 0 ? (0.9 * scanned * bytesPerOffset * matchBytesMax) / this.bufferedBytes : Infinity;
    const targetBytes = Math.min(Math.max(readBytes.first, paced), Math.max(readBytes.min, Math.floor(fitting)));
    this.#targetBytes = Math.min(this.#bytesMax, targetBytes);
    if (!this.#isBackward) return;
    // A long gap left by compaction says little about the records before it, so the span grows gradually.
    const span = Math.max(1, Math.floor(Math.min(4 * offsets, this.#targetBytes / bytesPerOffset)));
    this.#backward = { span, maxBytes: Math.ceil(1.125 * span * bytesPerOffset) + this.#batchBytes };
  }

  /** Skips the offsets before the log start offset, and returns how many it skipped. */
  skipTo(logStartOffset: number): number {
    const skipped = Math.max(0, Math.min(logStartOffset, this.high) - this.low);
    this.low += skipped;
    return skipped;
  }
}

/** Returns the unfinished scan with the lowest rank, or the first of those that share it. */
export function firstInOrder(scans: readonly PartitionScan[]): PartitionScan | undefined {
  let first: PartitionScan | undefined;
  for (const scan of scans) if (!scan.isFinished && (first === undefined || scan.rank < first.rank)) first = scan;
  return first;
}
