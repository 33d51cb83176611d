/**
 * A broker's part in one restore. It answers the coordinator's polls with the progress of the partitions that it leads,
 * and starts a `RestorePass` over those that are unfinished. It stores nothing, because a partition's log is its progress.
 *
 * A pass starts only in response to a poll. If the coordinator fails, the current pass runs to its end, and no other
 * begins.
 */
import type { RestorePlan } from '@fleetmq/gen/broker/archive';
import type { MetadataImage, RemoteLog } from '@fleetmq/metadata';
import {
  type Checksum,
  type Clock,
  isDomainError,
  type Logger,
  SupervisedTask,
  type Timers,
  type TopicId,
} from '@fleetmq/shared';
import { transactionId } from '../../../domain/backup/cut.ts';
import { afterRemote, type Range } from '../../../domain/backup/position.ts';
import { shiftProducerId } from '../../../domain/backup/restamp.ts';
import { type FillProgress, fillProgress } from '../../../domain/backup/restore-progress.ts';
import { borrow, borrowedSpans } from '../../../domain/tiering/borrowing.ts';
import { rangeFromProto } from '../../../wire/backup/positions.ts';
import type { DiskHeadroom } from '../../disk-headroom.ts';
import type { Partitions } from '../../partitions/partitions.ts';
import type { Replica } from '../../partitions/replica.ts';
import type { Archive } from '../../store/archive.ts';
import type { Missing } from '../../store/range-reader.ts';
import { type Problem, Problems } from '../problems.ts';
import { AppendWindow } from './partition-filler.ts';
import { type PassTiering, type PlannedRange, RestorePass } from './restore-pass.ts';

/** The members of `Tiering` that a restore uses. */
export interface RestoreTiering extends PassTiering {
  readonly copies?: { of(replica: Replica): BorrowedCopy | undefined };
}

/** The members of `HistoryCopy` that a poll uses. That class copies a partition's borrowed objects. */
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
  /** The name of the store at `backup.url`. */
  readonly storeName: string;
  /** The name of the store at `backup.restore-url`. */
  readonly sourceName: string;
  readonly image: MetadataImage;
  readonly timers: Timers;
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

/**
 * A partition that is being restored and that this broker leads. It has no range if the backup has no records for it.
 */
interface LedPartition extends FillProgress {
  readonly replica: Replica;
  readonly range: PlannedRange | undefined;
}

/** A backoff of zero. The polls are far enough apart that the next one may retry a failed pass. */
const noBackoff = { baseMs: 0, maxMs: 0 };

export class Restorer {
  /** The offsets that the backup has lost. They block their partitions, or in a partial restore have been skipped. */
  problems: Problems = new Problems();
  /** The failure that ended or interrupted the last pass, or an empty string. */
  retrying = '';
  readonly #options: RestorerOptions;
  /** The planned ranges, by the topic's name in this cluster and then by partition. */
  readonly #ranges = new Map<string, ReadonlyMap<number, PlannedRange>>();
  /** Each topic's name in the backup, by its name in this cluster. */
  readonly #sourceNames: ReadonlyMap<string, string>;
  /** The names of the partitions that wait for the operator, because the backup has lost their next offsets. */
  readonly #blocked = new Set<string>();
  readonly #window = new AppendWindow();
  readonly #passes: SupervisedTask;
  #isPartial = false;

  constructor(options: RestorerOptions) {
    const { plan, clock, logger, signal } = options;
    this.#options = options;
    for (const { topic, ranges, borrowedPartitions } of plan.topics) {
      const borrowed = new Set(borrowedPartitions);
      const planned = ranges
        .map(rangeFromProto)
        .map((range) => (borrowed.has(range.partition) ? this.#borrowing(range) : range));
      this.#ranges.set(topic?.state?.name ?? '', new Map(planned.map((range) => [range.partition, range])));
    }
    this.#sourceNames = new Map(plan.summary?.topics.map(({ name, sourceName }) => [name, sourceName]));
    const task = { name: 'copying records from the backup', clock, logger, signal, backoff: noBackoff };
    this.#passes = new SupervisedTask(task, (stopped) => this.#runPass(stopped));
  }

  /** Aborts the current pass, and resolves when it has ended. */
  stop(): Promise<void> {
    return this.#passes.stop();
  }

  /** Returns the progress of the partitions that this broker leads, and starts a pass if one is needed and none is running. */
  poll({ partial, retry }: PollRequest): PartitionProgress[] {
    if (this.#blocked.size > 0 && (retry || partial)) {
      this.#blocked.clear();
      this.problems = new Problems();
    }
    this.#isPartial = partial;
    const led = this.#ledPartitions();
    if (led.some((each) => this.#needsPass(each))) this.#passes.tick();
    else this.retrying = '';
    return led.map(({ replica: { topicId, partition }, restoredOffsets, stage }) => ({
      topicId,
      partition,
      restoredOffsets,
      done: stage === 'done',
    }));
  }

  /** Returns the problems and errors in copying borrowed objects. That copying starts once the topics are open. */
  pollCopies(request: PollRequest): { readonly problems: Problems; readonly retrying: string } {
    const { plan, tiering } = this.#options;
    const problems = new Problems();
    let retrying = '';
    for (const replica of this.#replicas()) {
      if (borrowedSpans(replica.remote)[0]?.source.restoreId !== plan.summary?.restoreId) continue;
      const copy = tiering().copies?.of(replica);
      const lost = copy?.poll(request) ?? [];
      for (const missing of lost) problems.add(this.#problemOf(replica, missing));
      if (lost.length === 0 && copy?.problem !== undefined) retrying ||= `${replica.name}: ${copy.problem}`;
    }
    return { problems, retrying };
  }

  /** Splits a range into the remote log, which is read in place, and the later offsets, which are appended. */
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

  #ledPartitions(): LedPartition[] {
    const { partitions, image, plan } = this.#options;
    return [...partitions.all()].flatMap((replica): LedPartition[] => {
      const { log, state } = replica;
      if (log === undefined || state.leader === undefined) return [];
      if (image.topicById(replica.topicId as TopicId)?.restoreId !== plan.summary?.restoreId) return [];
      const range = this.#ranges.get(replica.topic)?.get(replica.partition);
      if (range === undefined) return [{ replica, range, stage: 'done', restoredOffsets: 0 }];
      const progress = fillProgress(range, {
        // The replica's start includes its remote log, but a borrowed remote log is not part of the range.
        startOffset: range.borrowed ? log.startOffset : replica.startOffset,
        endOffset: log.endOffset,
        highWatermark: state.leader.highWatermark,
        hasOpenTransaction: [...log.openTransactions()].length > 0,
      });
      return [{ replica, range, ...progress }];
    });
  }

  #needsPass(partition: LedPartition): partition is LedPartition & { readonly range: PlannedRange } {
    return partition.stage === 'writing' && !this.#blocked.has(partition.replica.name);
  }

  async #runPass(signal: AbortSignal): Promise<void> {
    const { plan } = this.#options;
    const unfinished = this.#ledPartitions().filter((each) => this.#needsPass(each));
    const pass = new RestorePass(unfinished, {
      ...this.#options,
      signal,
      window: this.#window,
      timeMs: Number(plan.summary?.time?.seconds ?? 0n) * 1_000,
      producerIdShift: plan.producerIdShift,
      committed: committedTransactions(plan),
      replicas: () => this.#replicas(),
      isPartial: () => this.#isPartial,
      onMissing: (replica, missing) => this.#onMissing(replica, missing),
      onRetrying: (reason) => {
        this.retrying = reason;
      },
    });
    try {
      await pass.run();
    } catch (error) {
      if (isDomainError(error)) this.retrying = error.message;
      throw error;
    }
  }

  #onMissing(replica: Replica, missing: Missing): void {
    const problem = this.#problemOf(replica, missing);
    this.problems.add(problem);
    this.#options.logger.error(problem, this.#isPartial ? 'the restore skips offsets' : 'the restore cannot continue');
    if (!this.#isPartial) this.#blocked.add(replica.name);
  }

  #problemOf({ topic, partition }: Replica, missing: Missing): Problem {
    return { topic: this.#sourceNames.get(topic) ?? '', partition, ...missing };
  }

  #replicas(): Replica[] {
    return [...this.#options.partitions.all()].filter(({ topic }) => this.#ranges.has(topic));
  }
}

/**
 * Returns the plan's committed transactions with shifted producer IDs. The plan has the backup's IDs, whereas the
 * restored logs have the shifted ones.
 */
function committedTransactions({ committed, producerIdShift }: RestorePlan): Set<string> {
  return new Set(
    committed.map((transaction) => {
      const [producerId = '0', producerEpoch] = transaction.split('/');
      return transactionId(shiftProducerId(BigInt(producerId), producerIdShift), Number(producerEpoch));
    }),
  );
}
