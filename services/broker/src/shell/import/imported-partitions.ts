/**
 * A leader's part in an import: it appends ranges at their original offsets, and reads them back for comparison.
 *
 * Invariants: an append and the check that its import still keeps the topic closed happen in one step. A digest is read from
 * the log, and only below the high watermark. Compaction never reaches the tail, which a resumed import compares.
 */
import { type Digest, DigestBuilder, digestStoredBatch, nextValidFrame, openBatchInBackground } from '@fleetmq/record';
import { nodeCodecs as codecs } from '@fleetmq/record/codecs/node';
import { DomainError } from '@fleetmq/shared';
import { checkImportRange, type ImportRange, needsAppend, requireImportTopic } from '../../domain/import.ts';
import { extentOf } from '../fetch/whole-log.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Tiering } from '../tiering/tiering.ts';
import { ImportLogs, type ImportLogsOptions, type ImportTarget } from './import-logs.ts';
import type { ImportSpace } from './import-space.ts';
import type { ImportedTopics } from './imported-topics.ts';

export interface ImportedPartitionsOptions extends ImportLogsOptions {
  readonly tiering: Pick<Tiering, 'deleteBefore'>;
  readonly topics: ImportedTopics;
  readonly importSpace: ImportSpace;
}

/** See `SyncImportResponse` in proto/client/import.proto. */
export type ImportedExtent = Readonly<
  Record<'startOffset' | 'endOffset' | 'tailOffset' | 'sizeBytes' | 'excessBytes' | 'compactableOffset', number>
>;

export class ImportedPartitions {
  readonly #options: ImportedPartitionsOptions;
  readonly #logs: ImportLogs;

  constructor(options: ImportedPartitionsOptions) {
    this.#options = options;
    this.#logs = new ImportLogs(options, requireImportTopic);
  }

  async append(target: ImportTarget, range: ImportRange): Promise<Digest> {
    checkImportRange(range);
    const before = this.#logs.lead(target);
    using _space = await this.#options.importSpace.reserve(before.replica, range);
    const checked = range.compareOnly ? [] : await this.#logs.check(before.replica, range);

    const led = this.#logs.lead(target);
    const { replica } = led;
    if (needsAppend(range, extentOf(replica))) this.#logs.write(led, range, checked);
    await this.#logs.untilCommitted(led, range.toOffset);
    const digest = await this.#digest(replica, range, target.signal);
    if (range.compareOnly || range.fromOffset >= replica.importPosition.offset) return digest;
    // The range may have been compacted, so its digest would look like a change of the source.
    throw new DomainError(
      'OFFSET_CONFLICT',
      `another command has copied ${replica.name} past offset ${range.fromOffset}`,
    );
  }

  async sync(target: ImportTarget, startOffset: number, compactableOffset: number): Promise<ImportedExtent> {
    const led = this.#logs.lead(target);
    const { replica } = led;
    const { endOffset } = replica.openLog();
    if (startOffset > endOffset)
      throw new DomainError(
        'OFFSET_OUT_OF_RANGE',
        `offset ${startOffset} is past the end of ${replica.name}, ${endOffset}`,
      );
    await this.#logs.untilCommitted(led, endOffset);
    if (startOffset > replica.startOffset)
      await this.#options.tiering.deleteBefore(replica, startOffset, target.signal);
    const tailOffset = await this.#findTail(replica, endOffset, target.signal);
    await this.#allowCompaction(replica, Math.min(compactableOffset, tailOffset));
    const { offset } = replica.importPosition;
    return {
      startOffset: replica.startOffset,
      endOffset,
      tailOffset: Math.min(Math.max(tailOffset, offset), endOffset),
      compactableOffset: offset,
      ...sizesOf(replica),
    };
  }

  /** The offset reaches the followers through the metadata, so it changes only if that frees another segment. */
  async #allowCompaction(replica: Replica, offset: number): Promise<void> {
    const { topics } = this.#options;
    if (!replica.config.compacts) return;
    const sealed = replica.openLog().segmentAges().slice(0, -1);
    if (!sealed.some(({ endOffset }) => endOffset > replica.importPosition.offset && endOffset <= offset)) return;
    await topics.advance(replica, { offset });
    await topics.catchUp();
  }

  async #digest(replica: Replica, range: ImportRange, signal: AbortSignal): Promise<Digest> {
    const { fromOffset, toOffset } = range;
    const { checksum } = this.#options;
    const builder = new DigestBuilder(checksum);
    for (let from = fromOffset; from < toOffset && builder.digest.recordCount <= range.digest.recordCount;) {
      const cursor = await this.#logs.read(replica, from, signal);
      while (from < toOffset && nextValidFrame(cursor, checksum)) {
        const batch = await openBatchInBackground(cursor.bytes.subarray(cursor.batchStart, cursor.end), { codecs });
        digestStoredBatch(batch, fromOffset, toOffset, builder);
        from = cursor.trailer.endOffset;
      }
    }
    return builder.digest;
  }

  /** A log cannot be read backwards, so this looks twice as far back each time that it finds a gap. */
  async #findTail(replica: Replica, endOffset: number, signal: AbortSignal): Promise<number> {
    for (let distance = 1; endOffset - distance > replica.startOffset; distance *= 2) {
      const cursor = await this.#logs.read(replica, endOffset - distance, signal);
      let tailOffset: number | undefined;
      while (cursor.next() === 'frame' && cursor.trailer.baseOffset < endOffset) {
        if (cursor.trailer.recordCount > 0) tailOffset = cursor.trailer.baseOffset;
      }
      if (tailOffset !== undefined) return Math.max(tailOffset, replica.startOffset);
    }
    return replica.startOffset;
  }
}

/** Retention by size deletes the oldest segment if the others alone reach the limit. */
function sizesOf(replica: Replica): Pick<ImportedExtent, 'sizeBytes' | 'excessBytes'> {
  const { remote, startOffset } = replica;
  const remoteBytes = remote === undefined ? 0 : remote.endBytes - remote.startBytes;
  const segments = replica.openLog().segmentAges();
  const sizes = segments.filter(({ endOffset }) => endOffset > startOffset).map(({ size }) => size);
  const sizeBytes = sizes.reduce((sum, size) => sum + size, remoteBytes);
  return { sizeBytes, excessBytes: remoteBytes > 0 ? sizeBytes : sizeBytes - (sizes[0] ?? 0) };
}
