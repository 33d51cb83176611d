/**
 * Runs one background task for each unfinished restore while this broker is the backup coordinator, and serves the
 * requests to start and to describe a restore. The metadata says which restores are unfinished, so a broker that becomes
 * the coordinator continues them without any handover.
 */

import type { MessageInitShape } from '@bufbuild/protobuf';
import { type GetRestoreResponseSchema, RestoreState } from '@fleetmq/gen/client/backup';
import { backupRestoreIdOf } from '@fleetmq/metadata';
import {
  type Clock,
  type DomainError,
  isDomainError,
  SupervisedTask,
  silentLogger,
  type Timers,
} from '@fleetmq/shared';
import { restoreCycleMs } from '../../../domain/backup/restore-machine.ts';
import { borrowedOffsets } from '../../../domain/tiering/borrowing.ts';
import { problemMessage } from '../problems.ts';
import { RestoreDriver, type RestoreDriverOptions, viewOf } from './restore-driver.ts';

export interface RestoresOptions extends RestoreDriverOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly isCoordinator: () => boolean;
}

const backoff = { baseMs: 1_000, maxMs: 1_000 };
const states = {
  inactive: RestoreState.INACTIVE,
  running: RestoreState.RUNNING,
  blocked: RestoreState.BLOCKED,
  done: RestoreState.DONE,
};

export class Restores {
  readonly #options: RestoresOptions;
  readonly #tasks = new Map<string, SupervisedTask>();
  /**
   * Each task's driver, by restore ID, once the task has read its plan. Requests use it too, so that they see and
   * affect its progress.
   */
  readonly #drivers = new Map<string, RestoreDriver>();

  constructor(options: RestoresOptions) {
    this.#options = options;
  }

  /** The IDs of the restores that still depend on their source backup. */
  get unfinished(): string[] {
    const borrowing = borrowedOffsets(this.#options.watch.image).keys();
    const backingUp = [...this.#drivers].flatMap(([restoreId, { machine }]) => (machine.needsBackup ? restoreId : []));
    return [...new Set([...this.closed, ...borrowing, ...backingUp])];
  }

  /** The IDs of the restores that have not opened their topics yet. */
  get closed(): string[] {
    return [...new Set(this.#options.watch.image.topics().flatMap((topic) => backupRestoreIdOf(topic) ?? []))];
  }

  /** The IDs of the restores that wait for an operator, because objects are missing or corrupt. */
  get blocked(): ReadonlySet<string> {
    return new Set([...this.#drivers].flatMap(([restoreId, { machine }]) => (machine.isBlocked ? restoreId : [])));
  }

  /** Starts a task for each unfinished restore that has none. Call it whenever topics or brokers have changed. */
  attend(): void {
    const { isCoordinator, clock, timers, signal } = this.#options;
    if (!isCoordinator() || signal.aborted) return;
    for (const restoreId of this.unfinished) {
      if (this.#tasks.has(restoreId)) continue;
      // The task would log every failure as a warning, so `#logFailure` logs them instead.
      const options = { name: `restore ${restoreId}`, clock, logger: silentLogger, backoff, signal };
      const task: SupervisedTask = new SupervisedTask(options, () => this.#runCycle(restoreId, task));
      this.#tasks.set(restoreId, task.start({ timers, delayMs: restoreCycleMs, firstDelayMs: 0 }));
    }
  }

  /** Waits for the current tasks to end. A task ends when its restore does, or when the broker stops. */
  async idle(): Promise<void> {
    for (const task of [...this.#tasks.values()]) {
      while (!task.isStopped) await task.nextRound();
      await task.stop();
    }
  }

  /** Resolves once the restore's first topic exists. From then on, the restore continues without the caller. */
  async start(restoreId: string, partial: boolean, signal: AbortSignal): Promise<void> {
    const driver = await this.#driverOf(restoreId, signal);
    await driver.start(partial, signal);
    this.attend();
  }

  async describe(restoreId: string, signal: AbortSignal): Promise<MessageInitShape<typeof GetRestoreResponseSchema>> {
    // The metadata is read before the record. Otherwise a restore that finishes in between could appear inactive.
    const cluster = viewOf(restoreId, this.#options.watch);
    const { plan, machine } = await this.#driverOf(restoreId, signal);
    const status = machine.status(cluster);
    return {
      ...status,
      ...(plan.summary && { summary: plan.summary }),
      state: states[status.state],
      restoredOffsets: BigInt(status.restoredOffsets),
      totalOffsets: BigInt(status.totalOffsets),
      problems: status.problems.map(problemMessage),
      metadataVersion: BigInt(cluster.version),
    };
  }

  async #runCycle(restoreId: string, task: SupervisedTask): Promise<void> {
    const { isCoordinator, signal } = this.#options;
    if (!isCoordinator() || !this.unfinished.includes(restoreId)) {
      this.#tasks.delete(restoreId);
      this.#drivers.delete(restoreId);
      // `stop` waits for this cycle to end, so awaiting it here would deadlock.
      void task.stop();
      return;
    }
    try {
      const driver = await this.#driverOf(restoreId, signal);
      await driver.runCycle(signal);
    } catch (error) {
      if (isDomainError(error) && error.message !== task.problem && !signal.aborted) this.#logFailure(error);
      throw error;
    }
  }

  /**
   * Returns the restore's driver. Without a running task, the driver is rebuilt for every request, because another
   * coordinator may have changed the restore's record.
   */
  async #driverOf(restoreId: string, signal: AbortSignal): Promise<RestoreDriver> {
    const known = this.#drivers.get(restoreId);
    if (known !== undefined) return known;
    const task = this.#tasks.get(restoreId);
    const { plan, record } = await this.#options.plans.read(restoreId, signal);
    const driver = this.#drivers.get(restoreId) ?? new RestoreDriver(restoreId, plan, record, this.#options);
    if (task?.isStopped === false) this.#drivers.set(restoreId, driver);
    return driver;
  }

  /**
   * Logs a failed cycle. NOT_AVAILABLE is only logged as information, because it is expected, for example just after
   * the restore has created the groups' internal topic.
   */
  #logFailure({ code, message }: DomainError): void {
    const level = code === 'NOT_AVAILABLE' ? 'info' : 'warn';
    this.#options.logger[level]({ reason: message }, 'a restore step failed and will be retried');
  }
}
