/**
 * Reserves disk space for what must keep working on a full disk: votes, leadership transfers and other leaders'
 * entries. Ordinary commands are rejected with DISK_FULL before the reserve is used (P22). Free space is measured
 * periodically, off the command path. A leader that is out of space transfers leadership to a controller that may have
 * some, and keeps trying for as long as it is both full and the leader.
 */
import { type Disk, DomainError, type Logger, type Timer, type Timers } from '@fleetmq/shared';

export interface DiskReserveOptions {
  readonly disk: Pick<Disk, 'freeBytes'>;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Default 64 MiB. */
  readonly reserveBytes: number;
  /** Default 2 s. */
  readonly checkMs?: number;
  /** Lets another controller lead, if this one does. */
  readonly handOver: () => Promise<unknown>;
}

/** Where nobody has room the leadership must not go round all the time. */
const checksPerHandOver = 5;

export class DiskReserve implements Disposable {
  readonly #options: DiskReserveOptions;
  readonly #ticker: Timer;
  #freeBytes = Number.POSITIVE_INFINITY;
  #isChecking = false;
  /** In a row. */
  #lowChecks = 0;

  constructor(options: DiskReserveOptions) {
    this.#options = options;
    this.#ticker = options.timers.every(options.checkMs ?? 2_000, () => void this.check());
  }

  [Symbol.dispose](): void {
    this.#ticker.cancel();
  }

  /** Why ordinary commands are refused now, if they are. */
  refusal(): DomainError | undefined {
    const { reserveBytes } = this.#options;
    if (!this.#isLow) return undefined;
    const text = `the controller's disk has ${this.#freeBytes} bytes free, and ${reserveBytes} are reserved`;
    return new DomainError('DISK_FULL', text, { retryAfterMs: 2_000 });
  }

  async check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    try {
      this.#freeBytes = await this.#options.disk.freeBytes();
      this.#lowChecks = this.#isLow ? this.#lowChecks + 1 : 0;
      if (this.#lowChecks % checksPerHandOver !== 1) return;
      this.#options.logger.warn({ freeBytes: this.#freeBytes }, 'disk nearly full; rejecting ordinary commands');
      await this.#options.handOver();
    } catch (error) {
      this.#options.logger.warn({ error }, 'could not measure free disk space');
    } finally {
      this.#isChecking = false;
    }
  }

  get #isLow(): boolean {
    return this.#freeBytes < this.#options.reserveBytes;
  }
}
