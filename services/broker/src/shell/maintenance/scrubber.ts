/**
 * Slowly and repeatedly reads every log from start to end, which verifies each frame. This finds corruption on disk
 * while another replica still has the correct data. A corrupt replica is rebuilt from another one, and corruption in
 * the last copy is reported. One read of at most `pieceBytes` is in flight at a time.
 */
import { DamagedRangeError } from '@fleetmq/log/internal';
import { isDomainError, type Offset, type Random } from '@fleetmq/shared';
import { SupervisedTask, type Supervision } from '@fleetmq/shared/internal';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';

export interface ScrubberOptions extends Supervision {
  readonly partitions: Partitions;
  readonly random: Random;
  /** The bytes to read per tick. 0 disables scrubbing. */
  readonly bytesPerTick: number;
  /** The minimum interval between the starts of two rounds over all logs. */
  readonly roundMs: number;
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

  /** The monotonic time at which the next round may start, or 0 during a round. */
  get restsUntilMs(): number {
    return this.#place === undefined && this.#left.length === 0 ? this.#nextRoundMs : 0;
  }

  /** Call this periodically, except before `restsUntilMs`. */
  tick(): void {
    this.#task.tick();
  }

  stop(): Promise<void> {
    return this.#task.stop();
  }

  async #read(): Promise<void> {
    let bytes = 0;
    while (!this.#task.isStopped && bytes < this.#options.bytesPerTick) {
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
    const { logger, onDamage } = this.#options;
    logger.error({ partition: replica.name, offset, error }, 'the scrubber found a corrupt log');
    onDamage();
    replica.onReadFailure(error);
    if (error instanceof DamagedRangeError) this.#place = { replica, offset: error.resumeOffset as Offset };
  }
}
