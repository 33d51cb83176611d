/**
 * Counts or appends the records that one of Kafka's partitions has received since its import finished. FleetMQ's leader keeps the
 * position, and refuses a range that does not start there, so neither a retry nor a second command can duplicate a record.
 */
import { type CopiedRange, type FetchedRecords, readRanges, type UnstorableRecord } from '@fleetmq/kafka';
import { formatTopicPartition } from '@fleetmq/shared';
import type { Copy } from './copier.ts';
import { gapRange } from './end-gaps.ts';
import { refusal, unreadable } from './failures.ts';
import type { Extent, SourcePartition } from './kafka-source.ts';
import type { CopyContext } from './partition-copy.ts';
import type { ImportTarget } from './target.ts';

export interface LateOptions extends Pick<CopyContext, 'ports' | 'onUnstorable'> {
  readonly target: Pick<ImportTarget, 'lateOffset' | 'appendLate' | 'largeRecordBytes'>;
  readonly importId: string;
  readonly mode: 'count' | 'append';
  /** Whether FleetMQ lacks the partition, which can then only be counted. */
  readonly isNew: boolean;
}

export class LateCopy implements Copy {
  readonly name: string;
  source: SourcePartition;
  /** Kafka's extent at the first look, so that a run ends even if a producer does not. */
  extent: Extent | undefined;
  /** Kafka's first offset that FleetMQ lacked when this run began. */
  fromOffset: number | undefined;
  position = 0;
  verifiedOffset = 0;
  maxTimestampMs = 0;
  recordCount = 0;
  /** The late offsets that Kafka has already deleted. */
  deletedOffsets = 0;
  readonly #options: LateOptions;
  #isSynced = false;

  constructor(source: SourcePartition, options: LateOptions) {
    this.name = formatTopicPartition(source.topic, source.partition);
    this.source = source;
    this.#options = options;
  }

  get targetOffset(): number {
    return this.extent?.stableOffset ?? 0;
  }

  get isBehind(): boolean {
    return this.#isSynced && this.position < this.targetOffset;
  }

  get isDone(): boolean {
    return this.extent !== undefined && this.verifiedOffset >= this.targetOffset;
  }

  invalidate(): void {
    this.#isSynced = false;
  }

  async sync(): Promise<void> {
    const { target, importId, isNew } = this.#options;
    if (this.#isSynced) return;
    const offset = isNew ? 0 : await target.lateOffset(importId, this.source);
    this.fromOffset ??= offset;
    this.verifiedOffset = Math.max(this.verifiedOffset, offset);
    this.position = this.verifiedOffset;
    this.#isSynced = true;
  }

  async follow(extent: Extent): Promise<void> {
    const { startOffset, endOffset } = extent;
    if (!this.#isSynced) return;
    if (endOffset < this.position) {
      const message = `${this.name} has been truncated in Kafka: it ends at offset ${endOffset}, but ${this.position} offsets were copied`;
      throw refusal('SOURCE_CHANGED', message, `add --exclude-topic ${this.source.topic}`);
    }
    this.extent ??= extent;
    if (startOffset <= this.position) return;
    await this.store(gapRange(this.position, startOffset));
    this.deletedOffsets += startOffset - this.position;
    this.position = startOffset;
  }

  async *read(fetched: FetchedRecords): AsyncGenerator<CopiedRange> {
    const { ports, onUnstorable, mode } = this.#options;
    const request = {
      fromOffset: this.position,
      toOffset: this.targetOffset,
      isDigestOnly: mode === 'count',
      largeRecordBytes: this.#options.target.largeRecordBytes,
      onBatch: ({ maxTimestampMs }: { readonly maxTimestampMs: number }): void => {
        this.maxTimestampMs = Math.min(Math.max(this.maxTimestampMs, maxTimestampMs), Number.MAX_SAFE_INTEGER);
      },
      onUnstorable: (record: UnstorableRecord): void => {
        if (mode === 'count') this.recordCount++;
        else onUnstorable(this.name, record);
      },
    };
    try {
      for await (const range of readRanges(fetched, request, ports)) {
        this.position = range.toOffset;
        yield range;
      }
    } catch (error) {
      throw unreadable(error, this.name, this.position, 'add --exclude-topic');
    }
  }

  readGap(): CopiedRange[] {
    const range = gapRange(this.position, this.targetOffset);
    this.position = range.toOffset;
    return [range];
  }

  async store(range: CopiedRange): Promise<void> {
    const { target, importId, mode } = this.#options;
    if (!this.#isSynced) return;
    if (mode === 'append') await target.appendLate(importId, this.source, range);
    this.recordCount += range.digest.recordCount;
    this.verifiedOffset = range.toOffset;
  }
}
