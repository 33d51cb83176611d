/**
 * Deletes old segments, one partition at a time, so that retention has at most one disk request in flight. Nothing at
 * or above the high watermark is deleted, and nothing that a backup still needs to upload.
 */
import { countExpired, type PartitionLog } from '@fleetmq/log';
import type { Offset, Timers } from '@fleetmq/shared';
import { SupervisedTask, type Supervision } from '@fleetmq/shared';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import { type LogAge, LogAges, type RemovableEnd } from './log-ages.ts';

/** Asks the backup to take the records before the offset without further delay, so that they become removable. */
export type RequestBackup = (replica: Replica, offset: number) => void;

export interface RetentionOptions extends Supervision {
  readonly partitions: Partitions;
  readonly timers: Timers;
  /** The time between two rounds over all logs. */
  readonly checkMs: number;
  readonly isDeletionPaused: () => boolean;
  readonly removableEnd?: RemovableEnd;
  readonly requestBackup?: RequestBackup;
}

/** Keys with a shorter lifetime than this are checked ten times in it, but at most once a second. */
const shortLifeMs = 300_000;

function isShortLived({ config: { expiresRecords, retentionMs } }: Replica): boolean {
  return expiresRecords === true && retentionMs !== undefined && retentionMs < shortLifeMs;
}

export class Retention {
  readonly #options: RetentionOptions;
  readonly #ages: LogAges;
  readonly #task: SupervisedTask;
  /** Short-lived keys can expire every second, so their offsets are logged once per full round. */
  readonly #expired = new Map<Replica, { readonly fromOffset: number; readonly beforeOffset: number }>();
  #fullRoundAtMs = 0;

  constructor(options: RetentionOptions) {
    this.#options = options;
    this.#task = new SupervisedTask({ ...options, name: 'log retention' }, () => this.#round());
    this.#ages = new LogAges(options.clock, options.removableEnd);
  }

  start(): void {
    const { clock, timers, checkMs } = this.#options;
    this.#fullRoundAtMs = clock.monotonicMs() + checkMs;
    const delayMs = (): number => Math.min(this.#fullRoundAtMs - clock.monotonicMs(), this.#expiryCheckMs);
    this.#task.start({ timers, delayMs });
  }

  /** Call this when a topic has changed, because its keys may now be short-lived. */
  onTopicChanged(): void {
    this.#task.wake(this.#expiryCheckMs);
  }

  /** The time between two rounds over the logs with short-lived keys, or infinity if there are none. */
  get #expiryCheckMs(): number {
    const replicas = [...this.#options.partitions.all()].filter(isShortLived);
    return Math.max(
      1_000,
      replicas.reduce((least, { config }) => Math.min(least, (config.retentionMs ?? 0) / 10), Infinity),
    );
  }

  async stop(): Promise<void> {
    await this.#task.stop();
    this.#logExpired();
  }

  async #round(): Promise<void> {
    const { clock, checkMs, isDeletionPaused } = this.#options;
    // Only a full round shows that a failure is over.
    const isFull = clock.monotonicMs() >= this.#fullRoundAtMs || this.#task.problem !== undefined;
    try {
      if (!isDeletionPaused()) await this.#applyToAll(isFull);
    } finally {
      if (isFull) this.#fullRoundAtMs = clock.monotonicMs() + checkMs;
    }
  }

  async #applyToAll(isFull: boolean): Promise<void> {
    const { partitions } = this.#options;
    const replicas = [...partitions.all()].filter((each) => isFull || isShortLived(each));
    try {
      await this.#task.forEach(replicas, (replica) => this.#apply(replica));
    } finally {
      if (isFull && !this.#task.isStopped) {
        this.#logExpired();
        await partitions.removeOldStrays();
      }
    }
  }

  async #apply(replica: Replica): Promise<void> {
    const { log, failure, isBusy } = replica;
    if (log === undefined || failure !== undefined || isBusy || replica.isImporting) return;
    const { startOffset } = log;
    const age = this.#ages.forRetention(replica, log);
    const report = await log.applyRetention({ ...age, expiresFrames: replica.config.expiresRecords === true });
    await this.#hurryBackup(replica, log, age);
    if (report.deletedSegments === 0 && log.startOffset <= startOffset) return;
    replica.onLogStartMoved();
    if (report.deletedSegments > 0) {
      const fields = { partition: replica.name, fromOffset: startOffset, beforeOffset: log.startOffset };
      this.#options.logger.info({ ...fields, ...report }, 'retention deleted old segments');
    } else {
      const fromOffset = this.#expired.get(replica)?.fromOffset ?? startOffset;
      this.#expired.set(replica, { fromOffset, beforeOffset: log.startOffset });
    }
  }

  /** The backup would otherwise hold expired segments for up to `backup.chunk-ms`. Tiered storage makes its own requests. */
  async #hurryBackup(replica: Replica, log: PartitionLog, age: LogAge): Promise<void> {
    const highWatermark = replica.state.leader?.highWatermark as Offset | undefined;
    if (highWatermark === undefined || highWatermark <= age.highWatermark || replica.config.localRetention) return;
    const segments = log.segmentAges();
    const count = await countExpired(segments, { ...age, highWatermark, startOffset: log.startOffset }, log.config);
    const end = segments[count - 1]?.endOffset;
    if (end !== undefined) this.#options.requestBackup?.(replica, end);
  }

  #logExpired(): void {
    for (const [{ name, config }, offsets] of this.#expired) {
      const fields = { partition: name, ...offsets, retentionMs: config.retentionMs };
      this.#options.logger.info(fields, 'retention deleted expired records');
    }
    this.#expired.clear();
  }
}
