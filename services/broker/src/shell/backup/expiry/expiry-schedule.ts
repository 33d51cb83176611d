/**
 * Decides when expired objects are deleted, which is once an hour unless the retention is short. This task has no
 * timer: the coordinator ticks it after each round, because nothing may expire during a hold, and only a round can
 * detect one. The backup's status reports the task's `problem`.
 */

import { backupRestoreIdOf } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import type { Clock, Logger } from '@fleetmq/shared';
import { SupervisedTask } from '@fleetmq/shared';
import { BoundedWall } from '../../../domain/bounded-wall.ts';
import { expiryPeriodMs } from '../../../domain/removal-lag.ts';
import type { Archive } from '../../store/archive.ts';
import type { CloneGuard } from '../continuity/clone-guard.ts';
import { expire } from './expiry.ts';

export interface ExpiryScheduleOptions {
  readonly archive: () => Archive;
  /** Deletes the backups of servers that were replaced before `oldestMs`. */
  readonly expireReplaced: (oldestMs: number) => Promise<void> | undefined;
  readonly clones?: Pick<CloneGuard, 'allowsExpiry' | 'allowsRemoteExpiry'>;
  readonly watch: MetadataWatch;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly intervalMs: number;
  readonly retentionMs: number;
  readonly signal: AbortSignal;
}

export class ExpirySchedule extends SupervisedTask {
  readonly #options: ExpiryScheduleOptions;
  readonly #wall: BoundedWall;
  #dueAtMs = 0;

  constructor(options: ExpiryScheduleOptions) {
    const { clock, logger } = options;
    const backoff = { baseMs: options.intervalMs, maxMs: expiryPeriodMs(options.retentionMs) };
    // A stall is not reported here. Listing a large store takes long, and the backup itself reports an unresponsive
    // store.
    const stallMs = Number.POSITIVE_INFINITY;
    super({ clock, logger, name: 'deleting expired backup objects', backoff, stallMs }, () => this.#run());
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
  }

  /** Forgets the last failure. Call this when the store works again, so that the status stops reporting the outage. */
  retry(): void {
    this.reset();
  }

  async #run(): Promise<void> {
    const { watch, clock } = this.#options;
    const nowMs = this.#wall.earliestMs();
    // Nothing expires while a restore is unfinished, because it may need the oldest objects.
    if (clock.monotonicMs() < this.#dueAtMs || watch.image.topics().some(backupRestoreIdOf)) return;
    await this.#expire(nowMs);
    this.#dueAtMs = clock.monotonicMs() + expiryPeriodMs(this.#options.retentionMs);
  }

  async #expire(nowMs: number): Promise<void> {
    const { archive, expireReplaced, clones, watch, retentionMs, logger, signal } = this.#options;
    const remote = { live: watch.image.snapshot(), isAllowed: async () => clones?.allowsRemoteExpiry() ?? true };
    if (clones !== undefined && !(await clones.allowsExpiry())) return;
    const horizonMs = this.#wall.horizonMs(retentionMs);
    const objects = await expire(archive(), nowMs - retentionMs, nowMs, signal, remote, horizonMs);
    if (objects > 0) logger.debug({ objects }, 'deleted expired backup objects');
    await expireReplaced(nowMs - retentionMs);
  }
}
