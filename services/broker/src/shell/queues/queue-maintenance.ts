/**
 * Does a queue's periodic work, and decides when there is any. A queue ticks every second while it runs jobs or changes.
 * Otherwise it ticks only when something is due or has requested a tick, so an idle queue costs one comparison of times.
 */
import type { QueueMoment } from '@fleetmq/coordinator';
import { SupervisedTask } from '@fleetmq/shared';
import { queueStepDelayMs } from '../../domain/removal-lag.ts';
import type { JobReaderOptions } from './job-reader.ts';
import { MemoryRelief, type ReliefOptions } from './memory-relief.ts';
import type { RunningQueue } from './running-queue.ts';
import { Trimmer } from './trimmer.ts';

type MaintenanceOptions = ReliefOptions & Pick<JobReaderOptions, 'peers'>;

/** A backup or a replica may hold up trimming, so it is repeated, but less often the longer the queue has not changed. */
const trimMsMin = 10_000;
const trimMsMax = 300_000;
/** The interval and the window of the tally's samples. */
const sampleMs = 5_000;
const sampledMs = 60_000;
/** Ticks continue for this long after a change, so that the sweeps and the tally see it. */
const settleMs = sampleMs + 1_000;
/** How often an expiry that waits for the readers is tried. */
const expiryRetryMs = 5_000;
const never = Number.POSITIVE_INFINITY;

export class QueueMaintenance {
  readonly relief: MemoryRelief;
  readonly #runner: RunningQueue;
  readonly #options: MaintenanceOptions;
  readonly #task: SupervisedTask;
  readonly #trimmer: Trimmer;
  #isTickRequested = true;
  #changedAtMs = Number.NEGATIVE_INFINITY;
  #sampledAtMs: number;
  #trimAtMs: number;
  #foldAtMs: number;
  /** How many more ticks it takes to look at every updated value since the last change. */
  #sweepsLeft: number;
  #quietSinceMs: number;
  /** Between these wall-clock times, nothing is due. */
  #idleFromMs = 0;
  #idleUntilMs = 0;

  constructor(runner: RunningQueue, options: MaintenanceOptions) {
    const { clock, logger, signal, peers } = options;
    this.#runner = runner;
    this.#options = options;
    this.relief = new MemoryRelief(runner, options);
    this.#trimmer = new Trimmer(runner, peers);
    this.#sampledAtMs = clock.monotonicMs();
    this.#quietSinceMs = this.#sampledAtMs;
    this.#trimAtMs = this.#sampledAtMs + trimMsMin;
    // An earlier coordinator may have left changes, and frequent failovers must not put off their folding.
    this.#foldAtMs = this.#sampledAtMs + trimMsMax;
    this.#sweepsLeft = runner.queue.values.sweepsPerRound;
    const task = { name: 'queue maintenance', clock, logger, signal, backoff: { baseMs: 0, maxMs: 0 } };
    this.#task = new SupervisedTask(task, () => this.#store());
  }

  get problem(): string | undefined {
    return this.#task.problem ?? this.relief.problem;
  }

  isTickDue(nowMs: number, wallMs: number): boolean {
    return (
      this.#isTickRequested ||
      nowMs >= Math.min(this.#trimAtMs, this.#foldAtMs) ||
      wallMs >= this.#idleUntilMs ||
      wallMs < this.#idleFromMs
    );
  }

  /** Makes the queue tick within a second. */
  requestTick(): void {
    if (this.#isTickRequested) return;
    this.#isTickRequested = true;
    // The rates need the samples of the ticks that were left out. No job has ended since the last one.
    const moment = this.#runner.moment();
    const firstMs = Math.max(this.#sampledAtMs + sampleMs, moment.nowMs - sampledMs);
    for (let nowMs = firstMs; nowMs <= moment.nowMs; nowMs += sampleMs)
      this.#runner.queue.tally.sample({ ...moment, nowMs });
  }

  /** Call this when changes are about to be stored. */
  onChanged(): void {
    this.#changedAtMs = this.#options.clock.monotonicMs();
    this.#quietSinceMs = this.#changedAtMs;
    this.#sweepsLeft = this.#runner.queue.values.sweepsPerRound;
    this.#trimAtMs = Math.min(this.#trimAtMs, this.#changedAtMs + this.#withinLag(trimMsMin));
    this.#foldAtMs = Math.min(this.#foldAtMs, this.#changedAtMs + this.#stepDelayMs);
    this.requestTick();
  }

  /** Starts to store the changes that no response has needed yet. */
  store(): void {
    this.requestTick();
    this.#task.tick();
  }

  /** `neededAtMs` is the wall-clock time from which the caller itself needs ticks again. */
  tick(moment: QueueMoment, neededAtMs: number): void {
    const { queue, backlogIds, pager, readers } = this.#runner;
    const { nowMs, wallMs } = moment;
    queue.sweep();
    this.#sweepsLeft--;
    this.#keepDeadlines(nowMs);
    queue.tally.sample(moment);
    this.#sampledAtMs = nowMs;
    backlogIds.sweep();
    pager.evict();
    if (this.relief.isUnfinished || this.relief.problem !== undefined) this.relief.start();
    if (queue.table.hasChanges || nowMs >= this.#trimAtMs || this.problem !== undefined) this.store();
    const expiryMs = queue.nextExpiryMs(moment);
    for (const reader of readers) {
      // An ID expires only once every reader has confirmed that no duplicate of it is unread.
      const holdsUpExpiry = reader.unreadCount === 0 && reader.readUpToMs < Math.min(expiryMs, wallMs - expiryRetryMs);
      if ((expiryMs <= wallMs && holdsUpExpiry) || reader.problem !== undefined) reader.refresh();
    }
    this.#isTickRequested = queue.table.hasChanges || this.#sweepsLeft > 0 || nowMs < this.#changedAtMs + settleMs;
    this.#idleFromMs = wallMs;
    this.#idleUntilMs = Math.min(neededAtMs, expiryMs > wallMs ? expiryMs : wallMs + expiryRetryMs);
  }

  get #hasRecords(): boolean {
    return this.#runner.readers.some(({ hasRecords }) => hasRecords);
  }

  /** A page's changes are folded within this time, because its older records keep the errors of finished jobs. */
  get #stepDelayMs(): number {
    return queueStepDelayMs(this.#runner.removalLagMs);
  }

  #withinLag(delayMs: number): number {
    return Math.min(delayMs, this.#stepDelayMs);
  }

  /** Without any change of the queue's state, its lag may have been lowered, or a failover may have brought records back. */
  #keepDeadlines(nowMs: number): void {
    const { queue, pager } = this.#runner;
    if (this.#hasRecords) this.#trimAtMs = Math.min(this.#trimAtMs, nowMs + this.#withinLag(trimMsMax));
    if (this.#foldAtMs !== never) this.#foldAtMs = Math.min(this.#foldAtMs, nowMs + this.#stepDelayMs);
    if (nowMs < this.#foldAtMs) return;
    this.#foldAtMs = never;
    for (const page of queue.table.pages()) queue.table.foldChanges(page);
    pager.want([]);
  }

  async #store(): Promise<void> {
    const { queue } = this.#runner;
    const nowMs = this.#options.clock.monotonicMs();
    if (nowMs >= this.#trimAtMs) {
      const delayMs = Math.min(Math.max(trimMsMin, (nowMs - this.#quietSinceMs) / 2), trimMsMax);
      // This time stays if trimming fails.
      this.#trimAtMs = nowMs + this.#withinLag(trimMsMin);
      this.#logLimits();
      await this.#trimmer.run(this.#withinLag(trimMsMax) / 2);
      if (this.#changedAtMs < nowMs) this.#trimAtMs = this.#hasRecords ? nowMs + this.#withinLag(delayMs) : never;
    }
    if (queue.table.hasChanges) await this.#runner.commit();
  }

  #logLimits(): void {
    const { logger } = this.#options;
    const { queue, readers } = this.#runner;
    const { results, evictedIdCount: ids, droppedProgressCount: reports } = queue;
    const hasBacklog = readers.some(({ unreadCount }) => unreadCount > 0);
    const reason = queue.limitReached ?? (hasBacklog ? queue.capacity.backlogLimit : undefined);
    const advice = "raise queues.memory-bytes, or the broker's memory limit if it has one";
    if (results.evictedCount > 0)
      logger.warn({ results: results.evictedCount, advice }, 'dropped results early, at their limit');
    if (ids > 0) logger.warn({ ids, advice }, 'forgot job IDs early, at their limit');
    if (reports > 0) logger.warn({ reports, advice }, "did not keep jobs' progress, at its limit");
    if (reason !== undefined) logger.warn({ reason }, 'a queue has reached a limit');
    results.evictedCount = 0;
    queue.evictedIdCount = 0;
    queue.droppedProgressCount = 0;
  }
}
