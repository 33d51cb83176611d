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

export class LogAges {
  readonly #clock: Clock;
  readonly #wall: BoundedWall;
  readonly #histories = new WeakMap<PartitionLog, CommitHistory>();

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#wall = new BoundedWall(clock);
  }

  /** The records below `agedOffset` are older than `ageMs`. A negative `ageMs` is unlimited. */
  of({ state }: Replica, log: PartitionLog, ageMs: number): LogAge {
    const highWatermark = Math.min(state.highWatermark, log.endOffset) as Offset;
    const history = this.#histories.get(log) ?? new CommitHistory();
    this.#histories.set(log, history);
    const sample = { monotonicMs: this.#clock.monotonicMs(), leaderEpoch: state.leaderEpoch, highWatermark };
    const agedOffset = history.olderThan(ageMs < 0 ? Number.POSITIVE_INFINITY : ageMs, sample);
    return { nowMs: this.#wall.earliestMs(), latestMs: this.#wall.latestMs(), highWatermark, agedOffset };
  }
}
