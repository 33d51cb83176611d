/**
 * A leader's part in an import: it appends ranges at their original offsets, and reads them back for comparison.
 *
 * Invariants: an append and the check that its import still keeps the topic closed happen in one step. A digest is read from
 * the log, and only below the high watermark.
 */
import type { MetadataImage } from '@fleetmq/metadata';
import { FrameCursor, nextValidFrame, openBatchInBackground } from '@fleetmq/record';
import { nodeCodecs as codecs } from '@fleetmq/record/codecs/node';
import {
  type CheckedImport,
  checkImportedBatch,
  type Digest,
  DigestBuilder,
  digestStoredBatch,
  isSameDigest,
} from '@fleetmq/record/internal';
import { type Checksum, type Clock, DomainError, type Offset, type TopicPartitionName } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared/internal';
import { ackLevel, ackRule } from '../../domain/custom-acks.ts';
import {
  checkImportRange,
  type ImportRange,
  importFrames,
  needsAppend,
  requireImportTopic,
} from '../../domain/import.ts';
import type { LeaderState } from '../../domain/leader.ts';
import type { ByteBudget } from '../byte-budget.ts';
import type { DiskHeadroom } from '../disk-headroom.ts';
import { extentOf, readWhole } from '../fetch/whole-log.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { RemoteReader } from '../tiering/remote-reader.ts';
import type { Tiering } from '../tiering/tiering.ts';

export interface ImportedPartitionsOptions {
  readonly image: MetadataImage;
  readonly partitions: Partitions;
  readonly tiering: Pick<Tiering, 'deleteBefore'>;
  readonly remoteReader: RemoteReader;
  readonly budgets: { readonly disk: DiskHeadroom; readonly pending: ByteBudget };
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly assertServing: () => void;
}

export interface ImportTarget extends TopicPartitionName {
  readonly importId: string;
  readonly signal: AbortSignal;
}

/** See `SyncImportResponse` in proto/client/import.proto. */
export type ImportedExtent = Readonly<
  Record<'startOffset' | 'endOffset' | 'tailOffset' | 'sizeBytes' | 'excessBytes', number>
>;

const committed = ackRule(ackLevel.all, 0, 1);
const commitTimeoutMs = 30_000;
const requestPlainBytesMax = 32 * 1024 * 1024;
const readBytes = 256 * 1024;

export class ImportedPartitions {
  readonly #options: ImportedPartitionsOptions;

  constructor(options: ImportedPartitionsOptions) {
    this.#options = options;
  }

  async append(target: ImportTarget, range: ImportRange): Promise<Digest> {
    const { checksum, clock } = this.#options;
    checkImportRange(range);
    this.#lead(target);
    const checked = range.compareOnly ? [] : await this.#check(range);

    const { replica, leader } = this.#lead(target);
    if (needsAppend(range, extentOf(replica))) {
      const stamp = { leaderEpoch: leader.leaderEpoch, nowMs: Math.floor(clock.wallMs()), checksum };
      this.#write(replica, leader, importFrames(range, checked, stamp));
    }
    await this.#untilCommitted(replica, leader, range.toOffset);
    return await this.#digest(replica, range, target.signal);
  }

  async sync(target: ImportTarget, startOffset: number): Promise<ImportedExtent> {
    const { replica, leader } = this.#lead(target);
    const { endOffset } = replica.openLog();
    if (startOffset > endOffset)
      throw new DomainError(
        'OFFSET_OUT_OF_RANGE',
        `offset ${startOffset} is past the end of ${replica.name}, ${endOffset}`,
      );
    await this.#untilCommitted(replica, leader, endOffset);
    if (startOffset > replica.startOffset)
      await this.#options.tiering.deleteBefore(replica, startOffset, target.signal);
    const tailOffset = await this.#findTail(replica, endOffset, target.signal);
    return { startOffset: replica.startOffset, endOffset, tailOffset, ...sizesOf(replica) };
  }

  #lead({ importId, topic, partition }: ImportTarget): { replica: Replica; leader: LeaderState } {
    const { image, partitions, assertServing } = this.#options;
    assertServing();
    const { topicId, partitionCount } = requireImportTopic(importId, topic, image.topicByName(topic));
    if (partition >= partitionCount)
      throw new DomainError('PARTITION_NOT_FOUND', `topic ${topic} has no partition ${partition}`);
    const replica = partitions.find(topicId, partition);
    const leader = replica?.state.leader;
    if (replica !== undefined && leader !== undefined) return { replica, leader };
    throw new DomainError('NOT_AVAILABLE', `this broker does not lead ${topic}-${partition}`, { retryAfterMs: 50 });
  }

  async #check(range: ImportRange): Promise<CheckedImport[]> {
    const { checksum } = this.#options;
    const digest = new DigestBuilder(checksum);
    const checked: CheckedImport[] = [];
    let plainBytes = 0;
    for (const batch of range.batches) {
      const result = await checkImportedBatch(batch, digest, { codecs, checksum });
      checked.push(result);
      plainBytes += result.plainBytes;
      if (plainBytes > requestPlainBytesMax)
        throw new DomainError('REQUEST_TOO_LARGE', `the batches decompress to more than ${requestPlainBytesMax} bytes`);
    }
    if (isSameDigest(digest.digest, range.digest)) return checked;
    throw new DomainError('CORRUPT_BATCH', `the batches from offset ${range.fromOffset} do not match their digest`);
  }

  #write(replica: Replica, leader: LeaderState, frames: Uint8Array): void {
    const { disk, pending } = this.#options.budgets;
    if (replica.isSpoilt) throw new DomainError('DISK_FULL', `${replica.name} rolled back writes on a full disk`);
    leader.assertCanAck(committed);
    if (!pending.fits(frames.length))
      throw new LimitExceeded("the broker's write buffer is full", {
        retryAfterMs: 50,
        setting: 'limits.pending-bytes',
      });
    disk.admit('producer', frames.length);
    replica.openLog().appendAsFollower(frames);
    replica.onAppended();
  }

  async #untilCommitted(replica: Replica, leader: LeaderState, endOffset: number): Promise<void> {
    if (leader.highWatermark >= endOffset) return;
    if (!replica.acks.hasRoom(committed))
      throw new LimitExceeded(`too many requests are waiting on ${replica.name}`, { setting: 'limits.ack-waiters' });
    const deadlineMs = this.#options.clock.monotonicMs() + commitTimeoutMs;
    const error = await new Promise<DomainError | undefined>((done) =>
      replica.acks.wait(committed, { endOffset, deadlineMs, done }),
    );
    if (error !== undefined) throw error;
  }

  async #digest(replica: Replica, range: ImportRange, signal: AbortSignal): Promise<Digest> {
    const { fromOffset, toOffset } = range;
    const { checksum } = this.#options;
    const builder = new DigestBuilder(checksum);
    for (let from = fromOffset; from < toOffset && builder.digest.recordCount <= range.digest.recordCount; ) {
      const cursor = await this.#read(replica, from, signal);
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
      const cursor = await this.#read(replica, endOffset - distance, signal);
      let tailOffset: number | undefined;
      while (cursor.next() === 'frame' && cursor.trailer.baseOffset < endOffset) {
        if (cursor.trailer.recordCount > 0) tailOffset = cursor.trailer.baseOffset;
      }
      if (tailOffset !== undefined) return Math.max(tailOffset, replica.startOffset);
    }
    return replica.startOffset;
  }

  /** Returns at least the frame that has the offset. */
  async #read(replica: Replica, from: number, signal: AbortSignal): Promise<FrameCursor> {
    const upTo = replica.state.highWatermark as Offset;
    const request = { from: from as Offset, upTo, maxBytes: readBytes, fromDisk: true };
    const reader = { isCommittedOnly: false };
    for (;;) {
      signal.throwIfAborted();
      const { bytes, loading, error } = await readWhole(this.#options.remoteReader, replica, request, reader);
      if (bytes.length > 0) return new FrameCursor(bytes);
      if (loading === undefined)
        throw error ?? new DomainError('NOT_AVAILABLE', `offset ${from} of ${replica.name} cannot be read yet`);
      await loading;
    }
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
