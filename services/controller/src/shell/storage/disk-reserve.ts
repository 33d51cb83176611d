/**
 * Reserves disk space for what must keep working on a full disk: elections, failover, broker restarts and the commands
 * with which an operator frees space. Commands that add partitions are rejected with DISK_FULL before the reserve is
 * used (P22), and all commands once it is nearly gone. Free space is measured periodically, off the command path. A
 * leader that is out of space transfers leadership to a controller that may have some, and keeps trying for as long as
 * it is both full and the leader.
 */
import { type Disk, DomainError, SupervisedTask, type Supervision, type Timers } from '@fleetmq/shared';
import type { MetadataCommand } from '../../domain/commands.ts';

export interface DiskReserveOptions extends Supervision {
  readonly disk: Pick<Disk, 'freeBytes'>;
  readonly timers: Timers;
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
  readonly #task: SupervisedTask;
  #freeBytes = Number.POSITIVE_INFINITY;
  /** The number of consecutive checks that found the disk low on space. */
  #lowChecks = 0;

  constructor(options: DiskReserveOptions) {
    this.#options = options;
    const { timers, checkMs = 2_000 } = options;
    const backoff = { baseMs: checkMs, maxMs: checkMs };
    this.#task = new SupervisedTask({ ...options, name: 'checking the disk reserve', backoff }, () => this.#measure());
    this.#task.start({ timers, delayMs: checkMs });
  }

  [Symbol.dispose](): void {
    // A hung file system must not delay the shutdown.
    void this.#task.stop();
  }

  /** The free bytes while they are below the reserve, and otherwise undefined. */
  get freeBytesIfFull(): number | undefined {
    return this.#isLow ? this.#freeBytes : undefined;
  }

  /** Whether every command is rejected, including a failover. */
  get isExhausted(): boolean {
    return this.#isLow && this.#freeBytes < raftReserveBytes;
  }

  /** Why the command is rejected now, if it is. By default, it is one that may not use the reserve. */
  refusal(command?: MetadataCommand): DomainError | undefined {
    const { reserveBytes } = this.#options;
    if (!this.#isLow) return undefined;
    if (command !== undefined && mayUseReserve(command) && !this.isExhausted) return undefined;
    const reason =
      this.#freeBytes < raftReserveBytes
        ? `even deleting a topic needs ${raftReserveBytes}: stop whatever else is filling the disk, and delete some of its files`
        : `${reserveBytes} are reserved (see limits.disk-reserve-bytes)`;
    const text = `the controller's disk has ${this.#freeBytes} bytes free, and ${reason}`;
    return new DomainError('DISK_FULL', text, { retryAfterMs: 2_000 });
  }

  /** Measures now, and rejects if that fails. The last measurement then stays in place. */
  check(): Promise<void> {
    return this.#task.run();
  }

  async #measure(): Promise<void> {
    const { disk, logger, handOver } = this.#options;
    this.#freeBytes = await disk.freeBytes();
    this.#lowChecks = this.#isLow ? this.#lowChecks + 1 : 0;
    if (this.#lowChecks % checksPerHandOver !== 1 || this.#task.isStopped) return;
    logger.warn({ freeBytes: this.#freeBytes }, 'disk nearly full; rejecting new topics and partitions');
    await handOver();
  }

  get #isLow(): boolean {
    return this.#freeBytes < this.#options.reserveBytes;
  }
}
