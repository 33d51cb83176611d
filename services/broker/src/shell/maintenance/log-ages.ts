/** Measures, for one maintenance task, how old the records of each log are. */
import type { PartitionLog } from '@fleetmq/log';
import type { Clock, Offset } from '@fleetmq/shared';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import { CommitHistory } from '../../domain/commit-history.ts';
import type { Replica } from '../partitions/replica.ts';

export interface LogAge {
  readonly nowMs: number;
  readonly latestMs: number;
  readonly highWatermark: Offset;
  readonly agedOffset: Offset;
}

/** Returns the offset from which a replica's records must be left, because they are not backed up yet. */
export type RemovableEnd = (replica: Replica) => number;

export class LogAges {
  readonly #removableEnd: RemovableEnd | undefined;
  readonly #clock: Clock;
  readonly #wall: BoundedWall;
  readonly #histories = new WeakMap<PartitionLog, CommitHistory>();

  constructor(clock: Clock, removableEnd?: RemovableEnd) {
    this.#removableEnd = removableEnd;
    this.#clock = clock;
    this.#wall = new BoundedWall(clock);
  }

  /** Like `of` with the log's retention time, but nothing is old while the replica holds expiry. */
  forRetention(replica: Replica, log: PartitionLog): LogAge {
    const age = this.of(replica, log, log.config.retentionMs);
    return replica.holdsExpiry(age.nowMs) ? { ...age, nowMs: 0, agedOffset: 0 as Offset } : age;
  }

  /** The records below `agedOffset` are older than `ageMs`. A negative `ageMs` is unlimited. */
  of(replica: Replica, log: PartitionLog, ageMs: number): LogAge {
    const { state } = replica;
    const highWatermark = Math.min(state.highWatermark, log.endOffset) as Offset;
    const history = this.#histories.getOrInsertComputed(log, () => new CommitHistory());
    const sample = { monotonicMs: this.#clock.monotonicMs(), leaderEpoch: state.leaderEpoch, highWatermark };
    const agedOffset = history.olderThan(ageMs < 0 ? Number.POSITIVE_INFINITY : ageMs, sample);
    const end = Math.min(highWatermark, this.#removableEnd?.(replica) ?? highWatermark) as Offset;
    return { nowMs: this.#wall.earliestMs(), latestMs: this.#wall.latestMs(), highWatermark: end, agedOffset };
  }
}
