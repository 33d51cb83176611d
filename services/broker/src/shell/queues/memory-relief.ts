/** Brings a queue within its grant without waiting for a worker or a job: it spills the queue's IDs, and lets it give up what it must. */
import type { SpillStep } from '@fleetmq/coordinator';
import { nextSlice, pause, type Semaphore, SupervisedTask } from '@fleetmq/shared';
import type { JobReaderOptions } from './job-reader.ts';
import { changedPagesMax } from './pager.ts';
import type { RunningQueue } from './running-queue.ts';

export interface ReliefOptions extends Pick<JobReaderOptions, 'clock' | 'timers' | 'logger' | 'signal'> {
  /** A spill takes memory before it frees any, so the queues of a broker take turns. */
  readonly spills: Semaphore;
}

/**
 * Each read and each commit leaves buffers that only a full collection frees. Without a pause, a spill would leave several times its
 * segment's size between two checks of the process's memory.
 */
const stepPauseMs = 20;

export class MemoryRelief {
  readonly #runner: RunningQueue;
  readonly #options: ReliefOptions;
  readonly #task: SupervisedTask;
  /** A spill continues after a failure, because its segment is already in use. */
  #steps: Iterator<SpillStep, void> | undefined;

  constructor(runner: RunningQueue, options: ReliefOptions) {
    const { clock, logger, signal } = options;
    this.#runner = runner;
    this.#options = options;
    this.#task = new SupervisedTask({ name: 'moving job IDs to disk', clock, logger, signal }, () => this.#round());
  }

  get problem(): string | undefined {
    return this.#task.problem;
  }

  get isUnfinished(): boolean {
    return this.#steps !== undefined;
  }

  start(): void {
    this.#task.tick();
  }

  async #round(): Promise<void> {
    const { queue, pager } = this.#runner;
    const { spills, timers, signal } = this.#options;
    await nextSlice(timers);
    do {
      signal.throwIfAborted();
      if (this.isUnfinished || queue.memory.wantsSpill) await spills.run(() => this.#spill(), this, signal);
      pager.account();
      this.#runner.wake();
      if (queue.table.hasChanges) await this.#runner.commit();
    } while (queue.memory.wantsSpill);
  }

  async #spill(): Promise<void> {
    const { queue, pager } = this.#runner;
    const { timers, signal } = this.#options;
    if (!this.isUnfinished && !queue.memory.wantsSpill) return;
    this.#steps ??= queue.spillIds();
    for (let next = this.#steps.next(); !next.done; next = this.#steps.next()) {
      const step = next.value;
      if (step.kind === 'read') await pager.readAll(step.reads);
      if (step.kind === 'run') await pager.run(step.operation);
      if (step.kind === 'commit' || queue.table.changedPageCount >= changedPagesMax) await this.#runner.commit();
      if (step.kind !== 'run') await pause(timers, stepPauseMs, signal);
      signal.throwIfAborted();
      this.#task.progressed();
    }
    this.#steps = undefined;
  }
}
