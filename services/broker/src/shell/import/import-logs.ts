/** The steps on a leader's log that an import needs both before and after its topics have opened. */
import type { MetadataImage } from '@fleetmq/metadata';
import { type CheckedImport, checkImportedBatch, DigestBuilder, FrameCursor, isSameDigest } from '@fleetmq/record';
import { nodeCodecs as codecs } from '@fleetmq/record/codecs/node';
import {
  assert,
  type Checksum,
  type Clock,
  DomainError,
  LimitExceeded,
  type Offset,
  type TopicPartitionName,
} from '@fleetmq/shared';
import { ackLevel, ackRule } from '../../domain/custom-acks.ts';
import { type ImportRange, importFrames, type requireImportTopic } from '../../domain/import.ts';
import type { LeaderState } from '../../domain/leader.ts';
import type { ByteBudget } from '../byte-budget.ts';
import type { DiskHeadroom } from '../disk-headroom.ts';
import { readWhole } from '../fetch/whole-log.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { RemoteReader } from '../tiering/remote-reader.ts';

export interface ImportLogsOptions {
  readonly image: MetadataImage;
  readonly partitions: Partitions;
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

export interface LedLog {
  readonly replica: Replica;
  readonly leader: LeaderState;
}

const committed = ackRule(ackLevel.all, 0, 1);
const commitTimeoutMs = 30_000;
const requestPlainBytesMax = 32 * 1024 * 1024;
const readBytes = 256 * 1024;

export class ImportLogs {
  readonly #options: ImportLogsOptions;
  readonly #requireTopic: typeof requireImportTopic;

  /** `requireTopic` throws for the topics that must not be touched. */
  constructor(options: ImportLogsOptions, requireTopic: typeof requireImportTopic) {
    this.#options = options;
    this.#requireTopic = requireTopic;
  }

  lead({ importId, topic, partition }: ImportTarget): LedLog {
    const { image, partitions, assertServing } = this.#options;
    assertServing();
    const { topicId, partitionCount } = this.#requireTopic(importId, topic, image.topicByName(topic));
    if (partition >= partitionCount)
      throw new DomainError('PARTITION_NOT_FOUND', `topic ${topic} has no partition ${partition}`);
    const replica = partitions.find(topicId, partition);
    const leader = replica?.state.leader;
    if (replica !== undefined && leader !== undefined) return { replica, leader };
    throw new DomainError('NOT_AVAILABLE', `this broker does not lead ${topic}-${partition}`, { retryAfterMs: 50 });
  }

  /** `keyOf` returns the idempotency key of the batch that ends at an offset. */
  async check(
    { config }: Replica,
    range: ImportRange,
    keyOf?: (endOffset: number) => string,
  ): Promise<CheckedImport[]> {
    const { checksum } = this.#options;
    const options = { codecs, checksum, mayHaveLargeRecords: config.mayHaveLargeRecords === true };
    const digest = new DigestBuilder(checksum);
    const checked: CheckedImport[] = [];
    let plainBytes = 0;
    for (const batch of range.batches) {
      const result = await checkImportedBatch(batch, digest, options, keyOf?.(batch.endOffset));
      checked.push(result);
      plainBytes += result.plainBytes;
      if (plainBytes > requestPlainBytesMax)
        throw new DomainError('REQUEST_TOO_LARGE', `the batches decompress to more than ${requestPlainBytesMax} bytes`);
    }
    if (isSameDigest(digest.digest, range.digest)) return checked;
    throw new DomainError('CORRUPT_BATCH', `the batches from offset ${range.fromOffset} do not match their digest`);
  }

  write({ replica, leader }: LedLog, range: ImportRange, checked: readonly CheckedImport[]): void {
    const { clock, checksum } = this.#options;
    const { disk, pending } = this.#options.budgets;
    if (replica.isSpoilt) throw new DomainError('DISK_FULL', `${replica.name} rolled back writes on a full disk`);
    leader.assertCanAck(committed);
    const stamp = { leaderEpoch: leader.leaderEpoch, nowMs: Math.floor(clock.wallMs()), checksum };
    const frames = importFrames(range, checked, stamp);
    if (!pending.fits(frames.length))
      throw new LimitExceeded("the broker's write buffer is full", {
        retryAfterMs: 50,
        setting: 'limits.pending-bytes',
      });
    disk.admit('producer', frames.length);
    const endOffset = replica.openLog().appendAsFollower(frames);
    assert(endOffset === range.toOffset, 'the frames of an imported range must cover all of its offsets');
    replica.onAppended();
  }

  async untilCommitted({ replica, leader }: LedLog, endOffset: number): Promise<void> {
    if (leader.highWatermark >= endOffset) return;
    if (!replica.acks.hasRoom(committed))
      throw new LimitExceeded(`too many requests are waiting on ${replica.name}`, { setting: 'limits.ack-waiters' });
    const deadlineMs = this.#options.clock.monotonicMs() + commitTimeoutMs;
    const error = await new Promise<DomainError | undefined>((done) =>
      replica.acks.wait(committed, { endOffset, deadlineMs, done }),
    );
    if (error !== undefined) throw error;
  }

  /** Returns at least the frame that has the offset. */
  async read(replica: Replica, from: number, signal?: AbortSignal): Promise<FrameCursor> {
    const upTo = replica.state.highWatermark as Offset;
    const request = { from: from as Offset, upTo, maxBytes: readBytes, fromDisk: true };
    const reader = { isCommittedOnly: false };
    for (;;) {
      signal?.throwIfAborted();
      const { bytes, loading, error } = await readWhole(this.#options.remoteReader, replica, request, reader);
      if (bytes.length > 0) return new FrameCursor(bytes);
      if (loading === undefined)
        throw error ?? new DomainError('NOT_AVAILABLE', `offset ${from} of ${replica.name} cannot be read yet`);
      await loading;
    }
  }
}
