/**
 * The leader's part in a restore: it appends a plan's frames to the partitions that it leads, and they replicate as
 * usual. A partition's progress is simply its log end, so a new leader continues where the old one stopped. If the plan
 * borrows a partition's remote log, only the later frames are appended.
 *
 * It never skips an offset unless the restore is partial, and it reports a partition as done only once everything in it
 * is committed and no transaction is open.
 */
import type { RestorePlan } from '@fleetmq/gen/broker/archive';
import type { PartitionLog } from '@fleetmq/log';
import type { MetadataImage, RemoteLog } from '@fleetmq/metadata';
import { FrameCursor } from '@fleetmq/record';
import {
  type Checksum,
  type Clock,
  DomainError,
  isDomainError,
  type LeaderEpoch,
  type Logger,
  type TopicId,
} from '@fleetmq/shared';
import { mapConcurrently } from '@fleetmq/shared/internal';
import { transactionId } from '../../domain/backup/cut.ts';
import { afterRemote, keyOf, type Range } from '../../domain/backup/position.ts';
import { gapFrames, restamp, shiftProducerId } from '../../domain/backup/restamp.ts';
import { ackLevel, ackRule } from '../../domain/custom-acks.ts';
import { borrow, borrowedSpans } from '../../domain/tiering/borrowing.ts';
import { rangeFromProto } from '../../wire/backup/positions.ts';
import type { DiskHeadroom } from '../disk-headroom.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Archive } from '../store/archive.ts';
import { type Missing, readRanges } from '../store/range-reader.ts';
import { Problems } from './problems.ts';

/** See `Tiering`. */
export interface RestoreTiering {
  catchUp(replica: Replica): Promise<void>;
  deleteBefore(replica: Replica, offset: number): Promise<void>;
  borrow(replica: Replica, borrowed: RemoteLog): Promise<void>;
  readonly copies?: { of(replica: Replica): BorrowedCopy | undefined };
}

/** See `HistoryCopy`. */
interface BorrowedCopy {
  readonly problem: string | undefined;
  poll(request: PollRequest): readonly Missing[];
}

interface PollRequest {
  readonly partial: boolean;
  readonly retry: boolean;
}

export interface RestorerOptions {
  readonly plan: RestorePlan;
  /** The backup that the plan reads. */
  readonly archive: Archive;
  readonly storeName: string;
  /** Names the store at `backup.restore-url`. */
  readonly sourceName: string;
  readonly image: MetadataImage;
  readonly partitions: Pick<Partitions, 'all'>;
  readonly headroom: Pick<DiskHeadroom, 'admit' | 'freeBytes'>;
  readonly tiering: () => RestoreTiering;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

export interface PartitionProgress {
  readonly topicId: string;
  readonly partition: number;
  readonly restoredOffsets: number;
  readonly done: boolean;
}

/** The offsets to append, and the remote log that has the earlier ones if those are borrowed. */
type PlannedRange = Range & { readonly borrowed?: RemoteLog };

/** A partition that this broker is filling, in one leader epoch. */
interface Target {
  readonly replica: Replica;
  readonly log: PartitionLog;
  readonly leaderEpoch: LeaderEpoch;
  readonly range: PlannedRange;
  /** Where the log must end. It ends elsewhere if an append was rolled back. */
  endOffset: number;
  isDropped: boolean;
}

/** The bytes that may wait for the disks and the followers. */
const windowBytes = 8 * 1024 * 1024;
const commitTimeoutMs = 30_000;
const borrowsMax = 32;
const committed = ackRule(ackLevel.all, 0, 1);

export class Restorer {
  problems: Problems = new Problems();
  /** The failure that ended or interrupted the last pass. */
  retrying = '';
  readonly #options: RestorerOptions;
  /** Keyed by the topic's name in this cluster, and then by partition. */
  readonly #ranges = new Map<string, ReadonlyMap<number, PlannedRange>>();
  readonly #sourceNames: ReadonlyMap<string, string>;
  readonly #committed: ReadonlySet<string>;
  /** The partitions that wait for the operator, by name. */
  readonly #blocked = new Set<string>();
  readonly #window: { readonly bytes: number; readonly settled: Promise<void> }[] = [];
  #windowBytes = 0;
  /** The tiered partitions that have grown since they were last offloaded, and by how much in total. */
  readonly #grown = new Set<Replica>();
  #grownBytes = 0;
  #isPartial = false;
  #pass: Promise<void> | undefined;

  constructor(options: RestorerOptions) {
    this.#options = options;
    const { topics, summary, producerIdShift } = options.plan;
    for (const { topic, ranges, borrowedPartitions } of topics) {
      const borrowed = new Set(borrowedPartitions);
      const planned = ranges
        .map(rangeFromProto)
        .map((range) => (borrowed.has(range.partition) ? this.#borrowing(range) : range));
      this.#ranges.set(topic?.state?.name ?? '', new Map(planned.map((range) => [range.partition, range])));
    }
    this.#sourceNames = new Map(summary?.topics.map(({ name, sourceName }) => [name, sourceName]));
    this.#committed = new Set(
      options.plan.committed.map((transaction) => {
        const [producerId = '0', producerEpoch] = transaction.split('/');
        return transactionId(shiftProducerId(BigInt(producerId), producerIdShift), Number(producerEpoch));
      }),
    );
  }

  /** Resolves when no pass is running. */
  async idle(): Promise<void> {
    await this.#pass;
  }

  /** Returns the progress, and starts a pass over the partitions that need one unless a pass is running. */
  poll({ partial, retry }: PollRequest): PartitionProgress[] {
    const { partitions, image, plan } = this.#options;
    if (this.#blocked.size > 0 && (retry || partial)) {
      this.#blocked.clear();
      this.problems = new Problems();
    }
    this.#isPartial = partial;
    const targets: Target[] = [];
    const progress = [...partitions.all()].flatMap((replica): PartitionProgress[] => {
      const {
        topicId,
        topic,
        partition,
        log,
        state: { leader },
      } = replica;
      if (
        log === undefined ||
        leader === undefined ||
        image.topicById(topicId as TopicId)?.restoreId !== plan.summary?.restoreId
      )
        return [];
      const range = this.#ranges.get(topic)?.get(partition);
      if (range === undefined) return [{ topicId, partition, restoredOffsets: 0, done: true }];
      const isWritten =
        log.endOffset >= range.endOffset &&
        (range.borrowed ? log.startOffset : replica.startOffset) >= range.startOffset &&
        [...log.openTransactions()].length === 0;
      if (!isWritten && !this.#blocked.has(replica.name)) {
        targets.push({
          replica,
          log,
          range,
          leaderEpoch: leader.leaderEpoch as LeaderEpoch,
          endOffset: log.endOffset,
          isDropped: false,
        });
      }
      const restoredOffsets = Math.max(0, Math.min(leader.highWatermark, range.endOffset) - range.startOffset);
      return [{ topicId, partition, restoredOffsets, done: isWritten && leader.highWatermark === log.endOffset }];
    });
    if (targets.length > 0) {
      this.#pass ??= this.#run(targets).finally(() => {
        this.#pass = undefined;
      });
    } else this.retrying = '';
    return progress;
  }

  /** Returns what holds up the copies of borrowed objects, which start when the topics are open. */
  pollCopies(request: PollRequest): { readonly problems: Problems; readonly retrying: string } {
    const { plan, tiering } = this.#options;
    const problems = new Problems();
    let retrying = '';
    for (const replica of this.#replicas) {
      if (borrowedSpans(replica.remote)[0]?.source.restoreId !== plan.summary?.restoreId) continue;
      const copy = tiering().copies?.of(replica);
      const lost = copy?.poll(request) ?? [];
      const topic = this.#sourceNames.get(replica.topic) ?? '';
      for (const missing of lost) problems.add({ topic, partition: replica.partition, ...missing });
      if (lost.length === 0 && copy?.problem !== undefined) retrying ||= `${replica.name}: ${copy.problem}`;
    }
    return { problems, retrying };
  }

  #borrowing(range: Range): PlannedRange {
    const { plan, archive, storeName: ownStore, sourceName } = this.#options;
    const { summary, fromSource, producerIdShift } = plan;
    const source = {
      restoreId: summary?.restoreId ?? '',
      clusterId: archive.clusterId,
      topicId: range.topicId,
      store: fromSource ? sourceName : '',
    };
    return {
      ...afterRemote(range),
      borrowed: borrow(range.remote as RemoteLog, { source, producerIdShift, ownStore }),
    };
  }

  async #run(targets: readonly Target[]): Promise<void> {
    const { archive, signal } = this.#options;
    const byKey = new Map(targets.map((target) => [keyOf(target.range), target]));
    const targetOf = (range: Range): Target => byKey.get(keyOf(range)) as Target;
    try {
      // This comes before any append, or the gaps that stand for the borrowed offsets could be offloaded.
      await mapConcurrently(targets, borrowsMax, (target) => this.#step(target, () => this.#borrow(target)));
      await this.#offload(this.#replicas.filter(({ config }) => config.localRetention !== undefined));
      const ranges = targets.map(({ range, endOffset }) => ({
        ...range,
        startOffset: Math.max(range.startOffset, endOffset),
      }));
      const history = await archive.history(signal);
      // A partial restore would otherwise skip everything while a disk is unmounted.
      if (history.newest === undefined)
        throw new DomainError(
          'BACKUP_STORE_FAILED',
          `the store no longer has the backup of cluster ${archive.clusterId}`,
        );
      for await (const event of readRanges(ranges, {
        archive,
        history,
        signal,
        skipsUnreadable: this.#isPartial,
        isWanted: (range) => !targetOf(range).isDropped,
      })) {
        const target = targetOf(event.range);
        await this.#step(target, () =>
          event.missing ? this.#skip(target, event.missing) : this.#copy(target, event.frames),
        );
        if (this.#grownBytes >= windowBytes / 2) await this.#offload([...this.#grown]);
      }
      for (const target of targets) await this.#step(target, () => this.#finish(target));
      await this.#drain(0);
      await Promise.all(targets.map((target) => this.#step(target, () => this.#moveStart(target))));
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.retrying = error.message;
    }
  }

  /** Runs a step if the partition is as the pass left it. After a failure, the partition waits for the next pass. */
  async #step(target: Target, step: () => void | Promise<void>): Promise<void> {
    const { replica, log, leaderEpoch } = target;
    await this.#drain(windowBytes);
    target.isDropped ||=
      replica.state.leader?.leaderEpoch !== leaderEpoch || replica.isSpoilt || log.endOffset !== target.endOffset;
    if (target.isDropped) return;
    try {
      await step();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#drop(target, error);
    }
  }

  /** A tiered topic may be larger than the disks, so it is filled only as fast as its old records leave them. */
  async #offload(replicas: readonly Replica[]): Promise<void> {
    this.#grown.clear();
    this.#grownBytes = 0;
    if (replicas.length === 0) return;
    await this.#drain(0);
    const failures: DomainError[] = [];
    const catchUp = (replica: Replica): Promise<void> =>
      this.#options
        .tiering()
        .catchUp(replica)
        .catch((error: unknown) => {
          if (!isDomainError(error)) throw error;
          failures.push(error);
        });
    await Promise.all(replicas.map(catchUp));
    if (failures.length === 0) return;
    // The store may be full or read-only, which must not stop a restore that fits into half of the free space.
    const restoredBytes = this.#replicas.reduce((sum, { log }) => sum + (log?.sizeBytes ?? 0), 0);
    if (restoredBytes > this.#options.headroom.freeBytes) throw failures[0];
  }

  /** This broker's replicas of the restored topics, including those that are complete. */
  get #replicas(): Replica[] {
    return [...this.#options.partitions.all()].filter(({ topic }) => this.#ranges.has(topic));
  }

  async #borrow({ replica, range: { borrowed } }: Target): Promise<void> {
    if (borrowed !== undefined) await this.#options.tiering().borrow(replica, borrowed);
  }

  #copy(target: Target, frames: Uint8Array): void {
    const {
      plan: { producerIdShift },
      checksum,
    } = this.#options;
    const first = new FrameCursor(frames);
    first.next();
    this.#fillTo(target, first.trailer.baseOffset, first.trailer.appendTimeMs);
    this.#append(target, restamp(frames, { leaderEpoch: target.leaderEpoch, producerIdShift, checksum }));
  }

  #skip(target: Target, missing: Missing): void {
    const { replica } = target;
    const problem = { topic: this.#sourceNames.get(replica.topic) ?? '', partition: replica.partition, ...missing };
    this.problems.add(problem);
    this.#options.logger.error(problem, this.#isPartial ? 'the restore skips offsets' : 'the restore cannot continue');
    if (this.#isPartial) {
      this.#fillTo(target, missing.startOffset);
      // Their markers may be among the missing offsets, and a later commit of the same producer must not reveal them.
      this.#endTransactions(target, () => false, missing.endOffset - missing.startOffset);
      this.#fillTo(target, missing.endOffset);
    } else {
      target.isDropped = true;
      this.#blocked.add(replica.name);
    }
  }

  #finish(target: Target): void {
    this.#fillTo(target, target.range.endOffset);
    this.#endTransactions(target, (transaction) => this.#committed.has(transaction));
  }

  /** The offsets before the first record were filled with gaps, which is how the followers learned of them. */
  async #moveStart({ replica, range }: Target): Promise<void> {
    if (replica.state.highWatermark < range.startOffset) return;
    await this.#options.tiering().deleteBefore(replica, range.borrowed?.startOffset ?? range.startOffset);
  }

  #fillTo(target: Target, endOffset: number, appendTimeMs: number = this.#timeMs): void {
    const { leaderEpoch, endOffset: baseOffset } = target;
    if (baseOffset < endOffset)
      this.#append(target, gapFrames({ baseOffset, leaderEpoch, appendTimeMs }, endOffset, this.#options.checksum));
  }

  #endTransactions(
    target: Target,
    isCommitted: (transaction: string) => boolean,
    countMax = Number.POSITIVE_INFINITY,
  ): void {
    const { log, leaderEpoch } = target;
    for (const { producerId, producerEpoch } of [...log.openTransactions()].slice(0, countMax)) {
      const isAborted = !isCommitted(transactionId(producerId, producerEpoch));
      log.endTransaction(
        { producerId, producerEpoch: producerEpoch + 1, isAborted },
        { leaderEpoch, appendTimeMs: this.#timeMs },
      );
      this.#onAppended(target, 0);
    }
  }

  #append(target: Target, frames: Uint8Array): void {
    target.replica.state.leader?.assertCanAck(committed);
    this.#options.headroom.admit('producer', frames.length);
    target.log.appendAsFollower(frames);
    // A small append costs more than its bytes, and a partition's waiters are limited.
    this.#onAppended(target, Math.max(frames.length, 4_096));
  }

  #onAppended(target: Target, bytes: number): void {
    const {
      replica,
      log: { endOffset },
    } = target;
    target.endOffset = endOffset;
    if (replica.config.localRetention !== undefined) {
      this.#grown.add(replica);
      this.#grownBytes += bytes;
    }
    replica.onAppended();
    const deadlineMs = this.#options.clock.monotonicMs() + commitTimeoutMs;
    const settled = new Promise<void>((resolve) => {
      const done = (error: DomainError | undefined): void => {
        if (error === undefined) this.retrying = '';
        else this.#drop(target, error);
        resolve();
      };
      replica.acks.wait(committed, { endOffset, deadlineMs, done });
    });
    this.#window.push({ bytes, settled });
    this.#windowBytes += bytes;
  }

  async #drain(bytesMax: number): Promise<void> {
    while (this.#window.length > 0 && this.#windowBytes >= bytesMax) {
      const { bytes, settled } = this.#window.shift() as { bytes: number; settled: Promise<void> };
      this.#windowBytes -= bytes;
      await settled;
    }
  }

  #drop(target: Target, { message }: DomainError): void {
    target.isDropped = true;
    this.retrying = `${target.replica.name}: ${message}`;
  }

  /** The time of the frames that the restore adds. A later one would make their segments look new to retention. */
  get #timeMs(): number {
    return Number(this.#options.plan.summary?.time?.seconds ?? 0n) * 1_000;
  }
}
