/** Decides when expired objects are deleted, and keeps the last failure for the status. */
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { type Clock, isDomainError, type Logger } from '@fleetmq/shared';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import { PeriodicTask } from '../maintenance/periodic-task.ts';
import type { Archive } from './archive.ts';
import type { CloneGuard } from './clone-guard.ts';
import { expire } from './expiry.ts';

export interface ExpiryScheduleOptions {
  readonly archive: () => Archive;
  /** Deletes the backups of the servers that had been replaced by this time. */
  readonly expireReplaced: (oldestMs: number) => Promise<void> | undefined;
  readonly clones?: Pick<CloneGuard, 'allowsExpiry' | 'allowsRemoteExpiry'>;
  readonly watch: MetadataWatch;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly intervalMs: number;
  readonly retentionMs: number;
  readonly signal: AbortSignal;
}

const periodMaxMs = 3_600_000;

export class ExpirySchedule extends PeriodicTask {
  /** Why the last attempt failed, or undefined. */
  problem: string | undefined;
  readonly #options: ExpiryScheduleOptions;
  readonly #wall: BoundedWall;
  #dueAtMs = 0;
  #failures = 0;

  constructor(options: ExpiryScheduleOptions) {
    super(() => this.#run());
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
  }

  /** Call this when the store works again, so that a failure during its outage is not reported any longer. */
  retry(): void {
    if (this.problem !== undefined) [this.problem, this.#failures, this.#dueAtMs] = [undefined, 0, 0];
  }

  async #run(): Promise<void> {
    const { watch, clock, intervalMs, retentionMs, logger, signal } = this.#options;
    const nowMs = this.#wall.earliestMs();
    // A restore may need the oldest objects.
    if (clock.monotonicMs() < this.#dueAtMs || watch.image.topics().some(({ restoreId }) => restoreId !== undefined))
      return;
    let delayMs = Math.min(retentionMs / 4, periodMaxMs);
    try {
      await this.#expire(nowMs);
      [this.problem, this.#failures] = [undefined, 0];
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (!signal.aborted) logger.warn({ reason: error.message }, 'could not delete expired backup objects');
      this.problem = error.message;
      delayMs = Math.min(delayMs, intervalMs * 2 ** this.#failures++);
    }
    this.#dueAtMs = clock.monotonicMs() + delayMs;
  }

  async #expire(nowMs: number): Promise<void> {
    const { archive, expireReplaced, clones, watch, retentionMs, logger, signal } = this.#options;
    const remote = { live: watch.image.snapshot(), isAllowed: async () => clones?.allowsRemoteExpiry() ?? true };
    if (clones !== undefined && !(await clones.allowsExpiry())) return;
    const objects = await expire(archive(), nowMs - retentionMs, nowMs, signal, remote);
    if (objects > 0) logger.debug({ objects }, 'deleted expired backup objects');
    await expireReplaced(nowMs - retentionMs);
  }
}
