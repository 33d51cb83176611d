/**
 * Reserves disk space for what must keep working on a full disk: elections, failover, broker restarts and the commands
 * with which an operator frees space. Commands that add partitions are rejected with DISK_FULL before the reserve is
 * used (P22), and all commands once it is nearly gone. Free space is measured periodically, off the command path. A
 * leader that is out of space transfers leadership to a controller that may have some, and keeps trying for as long as
 * it is both full and the leader.
 */
import { type Disk, DomainError, type Logger, type Timer, type Timers } from '@fleetmq/shared';
import type { MetadataCommand } from '../../domain/commands.ts';

export interface DiskReserveOptions {
  readonly disk: Pick<Disk, 'freeBytes'>;
  readonly timers: Timers;
  readonly logger: Logger;
  /** Default 64 MiB. */
  readonly reserveBytes: number;
  /** Default 2 s. */
  readonly checkMs?: number;
  /** Transfers leadership if this node is the leader. */
  readonly handOver: () => Promise<unknown>;
}

/** Spaces out transfers, so that leadership does not rotate constantly when every controller's disk is full. */
const checksPerHandOver = 5;
/**
 * The last part of the reserve is for votes and other leaders' entries, because a failed write stops the controller.
 */
const raftReserveBytes = 256 * 1024;

/** A consumer group needs its internal topic even to read, and reads continue on a full disk. */
function mayUseReserve(command: MetadataCommand): boolean {
  return command.kind === 'create-topic' ? command.internal : command.kind !== 'add-partitions';
}

export class DiskReserve implements Disposable {
  readonly #options: DiskReserveOptions;
  readonly #ticker: Timer;
  #freeBytes = Number.POSITIVE_INFINITY;
  #isChecking = false;
  /** The number of consecutive checks that found the disk low on space. */
  #lowChecks = 0;

  constructor(options: DiskReserveOptions) {
    this.#options = options;
    this.#ticker = options.timers.every(options.checkMs ?? 2_000, () => void this.check());
  }

  [Symbol.dispose](): void {
    this.#ticker.cancel();
  }

  /** The free bytes while they are below the reserve, and otherwise undefined. */
  get freeBytesIfFull(): number | undefined {
    return this.#isLow ? this.#freeBytes : undefined;
  }

  /** Why the command is rejected now, if it is. By default, it is one that may not use the reserve. */
  refusal(command?: MetadataCommand): DomainError | undefined {
    const { reserveBytes } = this.#options;
    if (!this.#isLow) return undefined;
    if (command !== undefined && mayUseReserve(command) && this.#freeBytes >= raftReserveBytes) return undefined;
    const reason =
      this.#freeBytes < raftReserveBytes
        ? `even deleting a topic needs ${raftReserveBytes}: stop whatever else is filling the disk, and delete some of its files`
        : `${reserveBytes} are reserved (see limits.disk-reserve-bytes)`;
    const text = `the controller's disk has ${this.#freeBytes} bytes free, and ${reason}`;
    return new DomainError('DISK_FULL', text, { retryAfterMs: 2_000 });
  }

  async check(): Promise<void> {
    if (this.#isChecking) return;
    this.#isChecking = true;
    try {
      this.#freeBytes = await this.#options.disk.freeBytes();
      this.#lowChecks = this.#isLow ? this.#lowChecks + 1 : 0;
      if (this.#lowChecks % checksPerHandOver !== 1) return;
      this.#options.logger.warn(
        { freeBytes: this.#freeBytes },
        'disk nearly full; rejecting new topics and partitions',
      );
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
