/**
 * The backup coordinator runs on the broker with the lowest ID among those in service (not fenced). It runs rounds at
 * the times that `domain/backup/round-state.ts` chooses, and serves the callers that wait for a round, such as
 * `backup sync`.
 */

import { backupCoordinatorOf } from '@fleetmq/metadata';
import { DomainError, LimitExceeded, pause, type Random, SupervisedTask, whenAborted } from '@fleetmq/shared';
import type { Hold } from '../../domain/backup/holds.ts';
import type { Change } from '../../domain/backup/round-failures.ts';
import type { Demand } from '../../domain/backup/round-state.ts';
import { ignoreDomainError, withDeadline } from '../store/best-effort.ts';
import type { CloneGuard } from './continuity/clone-guard.ts';
import type { ExpirySchedule } from './expiry/expiry-schedule.ts';
import type { Problem } from './problems.ts';
import { type RoundResult, Rounds, type RoundsOptions } from './rounds/rounds.ts';
import { damagedRanges } from './verifier.ts';

export interface CoordinatorOptions extends RoundsOptions {
  readonly random: Random;
  readonly expiry: ExpirySchedule;
  readonly clones: CloneGuard;
}

interface Waiter {
  readonly demand: Demand;
  /** Receives the result of the round, or undefined if this broker is not the coordinator or is stopping. */
  readonly resolve: (result: RoundResult | undefined) => void;
}

const waitersMax = 1_000;
const syncAttempts = 3;
const flushAttempts = 6;
const flushRetryMs = 500;
/** How long a status request may wait for a round. Gateways wait only 2 s for the status. */
const refreshMs = 1_000;
const catchUpMs = 60_000;

export class BackupCoordinator {
  /** The partitions that the last round did not complete. */
  lagging: readonly Problem[] = [];
  readonly #options: CoordinatorOptions;
  readonly #rounds: Rounds;
  readonly #task: SupervisedTask;
  readonly #waiters = new Set<Waiter>();
  /** Whether this broker was the coordinator when the task last ran. */
  #wasCoordinator = false;
  /** The monotonic time at which this broker started, or last began to coordinate. */
  #sinceMs: number;

  constructor(options: CoordinatorOptions) {
    this.#options = options;
    this.#rounds = new Rounds(options);
    const { clock, logger, signal } = options;
    this.#sinceMs = clock.monotonicMs();
    // A failed round does not count as a failure of the task. The task's backoff would otherwise delay rounds that
    // callers are waiting for.
    this.#task = new SupervisedTask({ clock, logger, signal, name: 'the backup' }, () => this.#runRound());
  }

  /** The reason why the backup cannot make progress, or undefined if it can. */
  get problem(): string | undefined {
    return this.#rounds.state.failures.problem?.message;
  }

  /** The monotonic time at which the backup stopped making progress. */
  get problemSinceMs(): number {
    return this.#rounds.state.failures.problemSinceMs;
  }

  /** The current hold, if any. During a hold, no point is written and nothing expires, unless `resume` overrides it. */
  get hold(): Hold | undefined {
    const { problem } = this.#rounds.state.failures;
    return problem?.cause === 'hold' ? problem : undefined;
  }

  get isHeld(): boolean {
    return this.hold !== undefined;
  }

  get isCoordinator(): boolean {
    const { watch, localId } = this.#options;
    return backupCoordinatorOf(watch.image.brokers())?.brokerId === localId;
  }

  /** Whether this broker has only just started or taken over, so that the lag may be nothing but downtime. */
  get isCatchingUp(): boolean {
    return this.#options.clock.monotonicMs() - this.#sinceMs < catchUpMs;
  }

  /** Starts running rounds whenever this broker is the coordinator. */
  start(): void {
    const { clock, timers, random, watch } = this.#options;
    const stopWatching = watch.onChange(() => {
      if (!this.#wasCoordinator && this.isCoordinator) this.#task.wake();
    });
    whenAborted(this.#task.signal, stopWatching);
    const delayMs = (): number => this.#rounds.state.delayMs(clock.monotonicMs(), random);
    this.#task.start({ timers, delayMs, firstDelayMs: 0 });
  }

  /** Waits until the background tasks have ended. The signal in the options must have aborted before the call. */
  async stop(): Promise<void> {
    const { expiry, clones } = this.#options;
    await this.#task.stop();
    for (const { resolve } of this.#waiters) resolve(undefined);
    await Promise.all([expiry.stop(), clones.task.stop()]);
  }

  /**
   * Waits for a complete round that started after the call, and returns true. It returns false once `failuresMax`
   * rounds have failed, and rejects if the signal aborts or the backup has a problem.
   */
  async sync(signal: AbortSignal, failuresMax: number = Number.POSITIVE_INFINITY): Promise<boolean> {
    for (let failures = 0; failures < failuresMax;) {
      const { outcome } = await this.#nextRound('publish', failures === 0, signal);
      if (outcome === 'complete') return true;
      if (this.problem !== undefined) throw new DomainError('BACKUP_STORE_FAILED', this.problem);
      if (outcome === 'failed') failures++;
    }
    return false;
  }

  /**
   * Waits like `sync`, for a caller that retries anyway. On failure it returns the reason instead of rejecting. While
   * the backup has a problem, it returns at once without requesting a round.
   */
  async trySync(): Promise<string | undefined> {
    const isSynced =
      this.problem === undefined && (await this.sync(this.#options.signal, syncAttempts).catch(ignoreDomainError));
    return isSynced ? undefined : this.obstacle;
  }

  /**
   * Waits until the partitions that a stopping broker leads are backed up, whatever the state of the others. Unlike
   * `sync`, it retries a few times if the store fails.
   */
  async flush(brokerId: number, signal: AbortSignal): Promise<void> {
    const { watch, timers } = this.#options;
    for (let failures = 0; ;) {
      const { outcome, unsaved } = await this.#nextRound('publish', true, signal);
      if (outcome === 'complete' || (unsaved?.has(brokerId) === false && watch.image.brokers().length > 1)) return;
      if (outcome === 'behind') continue;
      if (++failures === flushAttempts || this.isHeld) throw new DomainError('BACKUP_STORE_FAILED', this.obstacle);
      await pause(timers, flushRetryMs, signal);
    }
  }

  /** Describes what kept the last round from completing. */
  get obstacle(): string {
    const [first] = this.lagging;
    return this.problem ?? (first ? `${first.topic}-${first.partition}: ${first.reason}` : 'the store is slow');
  }

  /**
   * Overrides a hold, so that the cluster's data becomes the backup's newest state, and then waits like `sync`. If
   * expiry is paused because of another copy of the cluster, it stays paused unless `reclaim` is set.
   */
  async resume(signal: AbortSignal, reclaim = false): Promise<void> {
    const { identity, clones, logger } = this.#options;
    if (reclaim) await clones.reclaim();
    identity.declareIndependent();
    await this.#nextRound('check', true, signal);
    if (this.isHeld) {
      if (!reclaim) await clones.beforeOverride();
      logger.warn({ reason: this.problem }, 'an administrator has resumed the backup');
      this.#rounds.reset(true);
    }
    await this.sync(signal);
  }

  /** Makes an idle backup check its store, and waits briefly for the result, so that the status is current. */
  async refresh(): Promise<void> {
    const { clock, timers } = this.#options;
    if (!this.isCoordinator || !this.#rounds.state.isUnchecked(clock.monotonicMs())) return;
    await withDeadline(timers, refreshMs, (signal) => this.#nextRound('check', true, signal)).catch(ignoreDomainError);
  }

  /** Finds the partitions that the newest point cannot restore, and makes the next rounds upload them again. */
  async repair(signal: AbortSignal): Promise<void> {
    const { archive, logger } = this.#options;
    const damaged = await damagedRanges(archive(), signal);
    if (damaged.length > 0) logger.warn({ partitions: damaged.length }, 'uploading damaged partitions again');
    this.#rounds.repair(damaged);
  }

  /**
   * Returns the result of the first round that starts after the call. With `isUrgent`, that round starts without delay.
   */
  async #nextRound(demand: Demand, isUrgent: boolean, signal: AbortSignal): Promise<RoundResult> {
    for (const each of [signal, this.#options.signal]) each.throwIfAborted();
    if (this.#waiters.size >= waitersMax) throw new LimitExceeded('too many calls are waiting for the backup');
    const { promise, resolve, reject } = Promise.withResolvers<RoundResult | undefined>();
    const waiter = { demand, resolve };
    const unsubscribe = whenAborted(signal, () => reject(signal.reason));
    this.#waiters.add(waiter);
    if (isUrgent) this.#task.wake();
    try {
      const result = await promise;
      if (result !== undefined && this.isCoordinator) return result;
      throw new DomainError('NOT_AVAILABLE', 'another broker coordinates the backup now');
    } finally {
      this.#waiters.delete(waiter);
      unsubscribe();
    }
  }

  async #runRound(): Promise<void> {
    const waiters = [...this.#waiters];
    if (!this.#wasCoordinator && this.isCoordinator) this.#sinceMs = this.#options.clock.monotonicMs();
    this.#wasCoordinator = this.isCoordinator;
    const result = this.#wasCoordinator ? await this.#coordinate(waiters) : this.#resign();
    for (const { resolve } of waiters) resolve(result);
  }

  async #coordinate(waiters: readonly Waiter[]): Promise<RoundResult> {
    const { expiry, clones } = this.#options;
    const result = await this.#rounds.run(waiters.map(({ demand }) => demand));
    this.lagging = result.lagging ?? this.lagging;
    this.#onChange(result.change);
    clones.task.tick();
    // Expiry also follows a failed round, because a full store accepts no point until its old objects are deleted.
    if (!this.isHeld) expiry.tick();
    return result;
  }

  #onChange(change: Change): void {
    const { logger, expiry, clones, signal } = this.#options;
    if (change === 'resumed') {
      logger.info({}, 'the backup has resumed');
      expiry.retry();
    } else if (change !== undefined && !signal.aborted)
      logger.error({ reason: this.problem }, 'the backup has stopped');
    if (change === 'held') clones.hurry();
  }

  #resign(): undefined {
    this.#rounds.reset();
    this.#options.clones.task.reset();
    this.lagging = [];
  }
}
