/**
 * One pass of a leader over its unfinished partitions. It reads their frames (stored record batches) from the backup,
 * starting at each log's end, and appends them. A partition whose step fails is left for the next pass, and does not
 * hold up the others.
 *
 * A pass skips offsets that the backup has lost only if the restore is partial. It fills them with a gap, which is a
 * frame without records.
 */
import type { RemoteLog } from '@fleetmq/metadata';
import { FrameCursor } from '@fleetmq/record';
import { assert, DomainError, isDomainError, mapConcurrently } from '@fleetmq/shared';
import { keyOf, type Range } from '../../../domain/backup/position.ts';
import { restamp } from '../../../domain/backup/restamp.ts';
import type { DiskHeadroom } from '../../disk-headroom.ts';
import type { Replica } from '../../partitions/replica.ts';
import type { Archive } from '../../store/archive.ts';
import { type Missing, readRanges } from '../../store/range-reader.ts';
import { type FillerOptions, PartitionFiller, windowBytes } from './partition-filler.ts';

/** The methods of `Tiering` that a pass uses. */
export interface PassTiering {
  catchUp(replica: Replica): Promise<void>;
  deleteBefore(replica: Replica, offset: number): Promise<void>;
  borrow(replica: Replica, borrowed: RemoteLog): Promise<void>;
}

/**
 * The offsets to append. If the partition borrows a remote log (reads it in place), the earlier offsets are in
 * `borrowed`.
 */
export type PlannedRange = Range & { readonly borrowed?: RemoteLog };

export interface PassOptions extends Omit<FillerOptions, 'onAppended'> {
  readonly archive: Archive;
  readonly producerIdShift: bigint;
  /**
   * The transactions to commit if they are still open at the end. Their keys use the shifted producer IDs (see
   * `restamp.ts`).
   */
  readonly committed: ReadonlySet<string>;
  readonly headroom: Pick<DiskHeadroom, 'admit' | 'freeBytes'>;
  readonly tiering: () => PassTiering;
  /** Returns this broker's replicas of the restored topics, including those that it follows and those that are done. */
  readonly replicas: () => Replica[];
  readonly isPartial: () => boolean;
  readonly onMissing: (replica: Replica, missing: Missing) => void;
  readonly signal: AbortSignal;
}

interface Target {
  readonly filler: PartitionFiller;
  readonly range: PlannedRange;
}

const concurrentBorrowsMax = 32;

export class RestorePass {
  readonly #options: PassOptions;
  readonly #targets: readonly Target[];
  /** The tiered partitions that have grown since they were last offloaded, and their total growth. */
  readonly #grown = new Set<Replica>();
  #grownBytes = 0;

  constructor(
    partitions: readonly { readonly replica: Replica; readonly range: PlannedRange }[],
    options: PassOptions,
  ) {
    const onAppended = (replica: Replica, bytes: number): void => {
      if (replica.config.localRetention === undefined) return;
      this.#grown.add(replica);
      this.#grownBytes += bytes;
    };
    this.#options = options;
    this.#targets = partitions.map(({ replica, range }) => ({
      filler: new PartitionFiller(replica, { ...options, onAppended }),
      range,
    }));
  }

  /** Rejects if a failure affects all partitions, such as an unreachable store. */
  async run(): Promise<void> {
    const { window, replicas } = this.#options;
    const targets = this.#targets;
    // Borrowing comes before any append. Otherwise the gaps that stand for the borrowed offsets could be offloaded.
    await mapConcurrently(targets, concurrentBorrowsMax, (target) => target.filler.attempt(() => this.#borrow(target)));
    await this.#offload(replicas().filter(({ config }) => config.localRetention !== undefined));
    await this.#copyFrames();
    for (const target of targets) await target.filler.attempt(() => this.#finish(target));
    await window.drain(0);
    await Promise.all(targets.map((target) => target.filler.attempt(() => this.#moveStart(target))));
  }

  async #borrow({ filler, range }: Target): Promise<void> {
    if (range.borrowed !== undefined) await this.#options.tiering().borrow(filler.replica, range.borrowed);
  }

  async #copyFrames(): Promise<void> {
    const { archive, isPartial, signal } = this.#options;
    const fillers = new Map(this.#targets.map(({ filler, range }) => [keyOf(range), filler]));
    const fillerOf = (range: Range): PartitionFiller => fillers.get(keyOf(range)) as PartitionFiller;
    const remaining = this.#targets.map(({ filler, range }) => ({
      ...range,
      startOffset: Math.max(range.startOffset, filler.endOffset),
    }));
    const history = await archive.history(signal);
    // If the store's disk is unmounted, for example, a partial restore must wait instead of skipping every offset.
    if (history.newest === undefined)
      throw new DomainError(
        'BACKUP_STORE_FAILED',
        `the store no longer has the backup of cluster ${archive.clusterId}`,
      );
    const isWanted = (range: Range): boolean => !fillerOf(range).isAbandoned;
    for await (const event of readRanges(remaining, {
      archive,
      history,
      signal,
      isWanted,
      skipsUnreadable: isPartial(),
    })) {
      const filler = fillerOf(event.range);
      await filler.attempt(() =>
        event.missing ? this.#onMissing(filler, event.missing) : this.#copy(filler, event.frames),
      );
      if (this.#grownBytes >= windowBytes / 2) await this.#offload([...this.#grown]);
    }
  }

  /**
   * Appends the frames, after a gap if one is needed. For example, if the log ends at 0 and the first frame starts at
   * 500, a gap fills offsets 0 to 499.
   */
  #copy(filler: PartitionFiller, frames: Uint8Array): void {
    const { producerIdShift, checksum } = this.#options;
    const first = new FrameCursor(frames);
    first.next();
    filler.appendGap(first.trailer.baseOffset, first.trailer.appendTimeMs);
    filler.append(restamp(frames, { leaderEpoch: filler.leaderEpoch, producerIdShift, checksum }));
  }

  #onMissing(filler: PartitionFiller, missing: Missing): void {
    this.#options.onMissing(filler.replica, missing);
    if (this.#options.isPartial()) this.#skip(filler, missing);
    else filler.abandon();
  }

  #skip(filler: PartitionFiller, { startOffset, endOffset }: Missing): void {
    assert(this.#options.isPartial(), 'a restore that is not partial skipped offsets');
    filler.appendGap(startOffset);
    // An open transaction's abort marker may be among the lost offsets. If the transaction stayed open, the same producer's
    // next commit would make its records visible, so it is aborted in one of the skipped offsets.
    filler.endTransactions(() => false, endOffset - startOffset);
    filler.appendGap(endOffset);
  }

  #finish({ filler, range }: Target): void {
    filler.appendGap(range.endOffset);
    filler.endTransactions((transaction) => this.#options.committed.has(transaction));
  }

  /** Deletes the gap before the first restored record. That gap exists because every new log starts at offset 0. */
  async #moveStart({ filler: { replica }, range }: Target): Promise<void> {
    if (replica.state.highWatermark < range.startOffset) return;
    await this.#options.tiering().deleteBefore(replica, range.borrowed?.startOffset ?? range.startOffset);
  }

  /**
   * Waits for tiered partitions to move their old records to the store. Such a topic may be larger than the disks, so
   * it must not be filled any faster.
   */
  async #offload(tiered: readonly Replica[]): Promise<void> {
    const { window, tiering, replicas, headroom } = this.#options;
    this.#grown.clear();
    this.#grownBytes = 0;
    if (tiered.length === 0) return;
    await window.drain(0);
    const failures: DomainError[] = [];
    const onFailure = (error: unknown): void => {
      if (!isDomainError(error)) throw error;
      failures.push(error);
    };
    await Promise.all(tiered.map((replica) => tiering().catchUp(replica).catch(onFailure)));
    if (failures.length === 0) return;
    // A full or read-only store stops the restore only once the restored logs take up more disk space than is still
    // free.
    const restoredBytes = replicas().reduce((sum, { log }) => sum + (log?.sizeBytes ?? 0), 0);
    if (restoredBytes > headroom.freeBytes) throw failures[0];
  }
}
