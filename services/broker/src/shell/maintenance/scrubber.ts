/**
 * Slowly and repeatedly reads every log from start to end, which verifies each frame. This finds corruption on disk
 * while another replica still has the correct data. A corrupt replica is rebuilt from another one, and corruption in
 * the last copy is reported. One read of at most `pieceBytes` is in flight at a time.
 */
import { DamagedRangeError } from '@fleetmq/log';
import {
  isDomainError,
  type Offset,
  type Random,
  SupervisedTask,
  type Supervision,
  type Timers,
} from '@fleetmq/shared';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';

export interface ScrubberOptions extends Supervision {
  readonly partitions: Partitions;
  readonly random: Random;
  readonly timers: Timers;
  /** 0 disables scrubbing. */
  readonly bytesPerSecond: number;
  /** The minimum interval between the starts of two rounds over all logs. */
  readonly roundMs: number;
  /** Aborts when the data directory is lost, after which a failed read says nothing about the data. */
  readonly storageLost?: AbortSignal;
  readonly onRead: (bytes: number) => void;
  readonly onDamage: () => void;
}

interface ScrubPosition {
  readonly replica: Replica;
  offset: Offset;
}

const pieceBytes = 1024 * 1024;

export class Scrubber {
  readonly #options: ScrubberOptions;
  /** The replicas that remain in this round, with the next one last. */
  #left: Replica[] = [];
  #place: ScrubPosition | undefined;
  #nextRoundMs = 0;
  readonly #task: SupervisedTask;

  constructor(options: ScrubberOptions) {
    this.#options = options;
    this.#task = new SupervisedTask({ ...options, name: 'scrubbing' }, () => this.#read());
  }

  start(): void {
    const { timers, bytesPerSecond } = this.#options;
    const delayMs = (tookMs: number): number => Math.max(1_000 - tookMs, this.#restMs);
    if (bytesPerSecond > 0) this.#task.start({ timers, delayMs });
  }

  /** The time until the next round over all logs may start, or 0 during such a round. */
  get #restMs(): number {
    const isResting = this.#place === undefined && this.#left.length === 0;
    return isResting ? this.#nextRoundMs - this.#options.clock.monotonicMs() : 0;
  }

  stop(): Promise<void> {
    return this.#task.stop();
  }

  /** Reads one second's allowance. */
  async #read(): Promise<void> {
    let bytes = 0;
    while (!this.#task.isStopped && bytes < this.#options.bytesPerSecond) {
      this.#place ??= this.#nextPlace();
      if (this.#place === undefined) return;
      this.#task.progressed();
      bytes += await this.#readPiece(this.#place);
    }
  }

  #nextPlace(): ScrubPosition | undefined {
    if (this.#left.length === 0 && !this.#beginRound()) return undefined;
    const replica = this.#left.pop();
    return replica?.log === undefined ? undefined : { replica, offset: replica.log.startOffset };
  }

  /** Each round starts at a random log, so that a broker that restarts often does not always read the same ones. */
  #beginRound(): boolean {
    const { partitions, clock, random, roundMs } = this.#options;
    const nowMs = clock.monotonicMs();
    if (nowMs < this.#nextRoundMs) return false;
    this.#nextRoundMs = nowMs + roundMs;
    const all = [...partitions.all()];
    const first = Math.floor(random.next() * all.length);
    this.#left = [...all.slice(first), ...all.slice(0, first)];
    return all.length > 0;
  }

  /** Returns the number of bytes read. Clears the position once the log has no more to read. */
  async #readPiece(place: ScrubPosition): Promise<number> {
    const { replica } = place;
    const { log } = replica;
    this.#place = undefined;
    if (log === undefined || replica.failure !== undefined) return 0;
    const from = Math.max(place.offset, log.startOffset) as Offset;
    if (from >= log.durableEndOffset) return 0;
    try {
      const { bytes, nextOffset, lease } = await log.read({
        from,
        upTo: log.durableEndOffset,
        maxBytes: pieceBytes,
        fromDisk: true,
      });
      const { length } = bytes;
      lease?.release();
      this.#options.onRead(length);
      if (length > 0) this.#place = { replica, offset: nextOffset };
      return length;
    } catch (error) {
      this.#onFailure(replica, from, error);
      return 0;
    }
  }

  #onFailure(replica: Replica, offset: Offset, error: unknown): void {
    if (!isDomainError(error)) throw error;
    // The log was truncated or closed during the read.
    if (error.code === 'OFFSET_OUT_OF_RANGE' || error.code === 'SHUTTING_DOWN') return;
    const { logger, onDamage, storageLost } = this.#options;
    if (storageLost?.aborted && error.code === 'STORAGE_FAILED') return;
    logger.error({ partition: replica.name, offset, error }, 'the scrubber found a corrupt log');
    onDamage();
    replica.onReadFailure(error);
    if (error instanceof DamagedRangeError) this.#place = { replica, offset: error.resumeOffset as Offset };
  }
}
