/**
 * Deletes old segments, one partition at a time, so that retention has at most one disk request in flight. Nothing at
 * or above the high watermark is deleted. Ages come from record timestamps, which the log bounds, and from a wall clock
 * that follows jumps only slowly (P23).
 */
import { type Clock, isDomainError, type Logger, type Offset } from '@fleetmq/shared';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import { PeriodicTask } from './periodic-task.ts';

export interface RetentionOptions {
  readonly partitions: Partitions;
  readonly clock: Clock;
  readonly logger: Logger;
}

export class Retention {
  readonly #options: RetentionOptions;
  readonly #wall: BoundedWall;
  readonly #task: PeriodicTask = new PeriodicTask(() => this.#round());

  constructor(options: RetentionOptions) {
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
  }

  /** To be called periodically. */
  tick(): void {
    this.#task.tick();
  }

  stop(): Promise<void> {
    return this.#task.stop();
  }

  async #round(): Promise<void> {
    const { partitions, logger } = this.#options;
    for (const replica of [...partitions.all()]) {
      if (this.#task.isStopped) return;
      try {
        await this.#apply(replica);
      } catch (error) {
        if (!isDomainError(error)) throw error;
        const fields = { partition: replica.name, code: error.code, reason: error.message };
        logger.warn(fields, 'log retention failed');
      }
    }
    await partitions.removeOldStrays();
  }

  async #apply(replica: Replica): Promise<void> {
    const { log, failure, isBusy } = replica;
    if (log === undefined || failure !== undefined || isBusy) return;
    const nowMs = this.#wall.nowMs();
    const highWatermark = Math.min(replica.state.highWatermark, log.endOffset) as Offset;
    const report = await log.applyRetention({ nowMs, highWatermark });
    if (report.deletedSegments > 0) {
      replica.onLogStartMoved();
      this.#options.logger.info({ partition: replica.name, ...report }, 'retention deleted old segments');
    }
  }
}
