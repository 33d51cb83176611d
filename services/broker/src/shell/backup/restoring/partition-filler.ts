/**
 * Appends frames that already have their offsets to a closed partition that this broker leads. They replicate like any
 * other append. This file knows nothing about backups or plans, so the frames can come from any source.
 *
 * Invariant: a filler appends only within `attempt`, which has just checked that the leader epoch and the log's end are
 * as the filler left them.
 */
import type { PartitionLog } from '@fleetmq/log';
import {
  assert,
  type Checksum,
  type Clock,
  type DomainError,
  isDomainError,
  type LeaderEpoch,
  nextSlice,
  type Timers,
} from '@fleetmq/shared';
import { transactionId } from '../../../domain/backup/cut.ts';
import { gapFrames } from '../../../domain/backup/restamp.ts';
import { ackLevel, ackRule } from '../../../domain/custom-acks.ts';
import type { DiskHeadroom } from '../../disk-headroom.ts';
import type { Replica } from '../../partitions/replica.ts';

export interface FillerOptions {
  readonly window: AppendWindow;
  /** The append time of markers and gaps. The current time would make their segments look new to retention. */
  readonly timeMs: number;
  readonly headroom: Pick<DiskHeadroom, 'admit'>;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly onAppended: (replica: Replica, bytes: number) => void;
  /** Receives the reason when a step or a commit fails, and an empty string when an append is committed. */
  readonly onRetrying: (reason: string) => void;
}

/** At most about this many bytes wait for the disks and the followers. */
export const windowBytes = 8 * 1024 * 1024;
/** A small append counts as this large, because it costs more than its bytes and a partition's waiters are limited. */
const appendBytesMin = 4_096;
const commitTimeoutMs = 30_000;
const committed = ackRule(ackLevel.all, 0, 1);

/** The appends that are not known to be committed yet. Several fillers share one window. */
export class AppendWindow {
  readonly #appends: { readonly bytes: number; readonly settled: Promise<void> }[] = [];
  #bytes = 0;

  add(bytes: number, settled: Promise<void>): void {
    this.#appends.push({ bytes, settled });
    this.#bytes += bytes;
  }

  /** Waits for the oldest appends until the rest have fewer than `bytesMax` bytes. With 0, it waits for all of them. */
  async drain(bytesMax: number): Promise<void> {
    while (this.#bytes >= bytesMax) {
      const oldest = this.#appends.shift();
      if (oldest === undefined) return;
      this.#bytes -= oldest.bytes;
      await oldest.settled;
    }
  }
}

export class PartitionFiller {
  readonly replica: Replica;
  readonly leaderEpoch: LeaderEpoch;
  readonly #log: PartitionLog;
  readonly #options: FillerOptions;
  #endOffset: number;
  #isAbandoned = false;
  #mayAppend = false;

  constructor(replica: Replica, options: FillerOptions) {
    const { log, state } = replica;
    assert(log !== undefined && state.leader !== undefined, 'only the leader of a partition can fill it');
    this.replica = replica;
    this.leaderEpoch = state.leader.leaderEpoch as LeaderEpoch;
    this.#log = log;
    this.#options = options;
    this.#endOffset = log.endOffset;
  }

  /** Where this filler left the log's end. The log ends elsewhere if an append has been rolled back. */
  get endOffset(): number {
    return this.#endOffset;
  }

  /** An abandoned filler runs no more steps. To continue, create a new one, which starts at the log's actual end. */
  get isAbandoned(): boolean {
    return this.#isAbandoned;
  }

  abandon(): void {
    this.#isAbandoned = true;
  }

  /**
   * Waits for space in the window, and then runs `step`, which may append until its first `await`. The filler is abandoned
   * instead if the leader or the log has changed meanwhile, and also if the step fails.
   */
  async attempt(step: () => void | Promise<void>): Promise<void> {
    await nextSlice(this.#options.timers);
    await this.#options.window.drain(windowBytes);
    const isSameLeader = this.replica.state.leader?.leaderEpoch === this.leaderEpoch;
    if (!isSameLeader || this.replica.isSpoilt || this.#log.endOffset !== this.#endOffset) this.abandon();
    if (this.#isAbandoned) return;
    try {
      await this.#allowAppends(step);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#fail(error);
    }
  }

  /** The frames must have this filler's leader epoch, and must continue the log. */
  append(frames: Uint8Array): void {
    this.replica.state.leader?.assertCanAck(committed);
    this.#options.headroom.admit('producer', frames.length);
    this.#log.appendAsFollower(frames);
    this.#onAppended(Math.max(frames.length, appendBytesMin));
  }

  /** Appends frames without records up to `endOffset`, unless the log already reaches that far. */
  appendGap(endOffset: number, appendTimeMs: number = this.#options.timeMs): void {
    if (this.#endOffset >= endOffset) return;
    const fields = { baseOffset: this.#endOffset, leaderEpoch: this.leaderEpoch, appendTimeMs };
    this.append(gapFrames(fields, endOffset, this.#options.checksum));
  }

  /** Appends a marker for each open transaction, up to `countMax` of them. Each marker takes one offset. */
  endTransactions(isCommitted: (transaction: string) => boolean, countMax: number = Number.POSITIVE_INFINITY): void {
    const fields = { leaderEpoch: this.leaderEpoch, appendTimeMs: this.#options.timeMs };
    for (const { producerId, producerEpoch } of [...this.#log.openTransactions()].slice(0, countMax)) {
      const isAborted = !isCommitted(transactionId(producerId, producerEpoch));
      this.#log.endTransaction({ producerId, producerEpoch: producerEpoch + 1, isAborted }, fields);
      this.#onAppended(0);
    }
  }

  #allowAppends(step: () => void | Promise<void>): void | Promise<void> {
    this.#mayAppend = true;
    try {
      return step();
    } finally {
      this.#mayAppend = false;
    }
  }

  #onAppended(bytes: number): void {
    assert(this.#mayAppend, 'a filler appended without checking that it still leads the partition');
    const { window, clock, onAppended, onRetrying } = this.#options;
    const { endOffset } = this.#log;
    this.#endOffset = endOffset;
    onAppended(this.replica, bytes);
    this.replica.onAppended();
    const { promise, resolve } = Promise.withResolvers<void>();
    const done = (error: DomainError | undefined): void => {
      if (error === undefined) onRetrying('');
      else this.#fail(error);
      resolve();
    };
    this.replica.acks.wait(committed, { endOffset, deadlineMs: clock.monotonicMs() + commitTimeoutMs, done });
    window.add(bytes, promise);
  }

  #fail({ message }: DomainError): void {
    this.abandon();
    this.#options.onRetrying(`${this.replica.name}: ${message}`);
  }
}
