/**
 * The backup coordinator, which runs on the broker in service with the lowest ID. In each round it reads the leaders'
 * high watermarks, has them upload up to there, and writes a restore point. `domain/backup/round.ts` has the rules.
 *
 * Replicas may remove only what a point in the store covers. A round that some partition could not complete is
 * published only once that has lasted a while, so that after a failover the newest point is still a complete one.
 */
import { ArchivePositionSchema } from '@fleetmq/gen/broker/archive';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { backupCoordinatorOf, backupLevel, type MetadataSnapshotImage, requireLevel } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import {
  apiVersion,
  type BrokerId,
  backoffMs,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  pause,
  type Random,
  type Timers,
  type TopicId,
} from '@fleetmq/shared';
import { keyOf, type Position } from '../../domain/backup/position.ts';
import { planRound, type Reading, settle, type Task, type Watermark } from '../../domain/backup/round.ts';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import { fromPlain, toPlain } from '../../wire/backup/numbers.ts';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import { PeriodicTask } from '../maintenance/periodic-task.ts';
import type { Archive } from './archive.ts';
import { expire } from './expiry.ts';
import type { Problem } from './problems.ts';
import { copyAdvice, Term } from './term.ts';
import type { UploadResult } from './upload-batch.ts';
import { damagedRanges } from './verifier.ts';

export interface CoordinatorOptions {
  readonly localId: number;
  readonly archive: () => Archive;
  readonly watch: MetadataWatch;
  readonly brokers: Pick<BrokerCalls, 'call'>;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly intervalMs: number;
  readonly retentionMs: number;
  /** Ends the rounds. */
  readonly signal: AbortSignal;
  readonly onBackupTime: (timeMs: number) => void;
}

/** How a round ended. `behind` means that it made progress without reaching the end. */
type Outcome = 'complete' | 'behind' | 'failed';

const readTimeoutMs = 2_000;
/** The time that an upload may take beyond its budget, which is enough for a slow store to accept its last objects. */
const uploadTimeoutMs = 300_000;
const incompleteMinMs = 30_000;
const expiryMaxMs = 3_600_000;

export class BackupCoordinator {
  /** Why no round can run, or undefined. */
  problem: string | undefined;
  /** The partitions that the last round did not complete. */
  lagging: readonly Problem[] = [];
  readonly #options: CoordinatorOptions;
  readonly #wall: BoundedWall;
  readonly #expiry = new PeriodicTask(() => this.#expire());
  /** Each is called when a round ends, with the monotonic time of its start if it was complete. */
  readonly #waiters = new Set<(completeAtMs: number | undefined) => void>();
  #term: Term | undefined;
  #previousTerm = 0;
  /** Monotonic times. */
  #begunAtMs = 0;
  #completeAtMs = Number.NEGATIVE_INFINITY;
  #expiredAtMs = Number.NEGATIVE_INFINITY;
  /** The number of points that another process with this broker's ID has been seen to write. */
  #twinPoints = 0;
  #hasDiverged = false;
  #wake: () => void = () => undefined;

  constructor(options: CoordinatorOptions) {
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
  }

  get isCoordinator(): boolean {
    const { watch, localId } = this.#options;
    return backupCoordinatorOf(watch.image.brokers())?.brokerId === localId;
  }

  /** Runs rounds whenever this broker is the coordinator, until the signal aborts. */
  async run(): Promise<void> {
    const { clock, timers, random, intervalMs, signal, watch } = this.#options;
    let failures = 0;
    const stopWatching = watch.onChange(
      () => this.#term === undefined && failures === 0 && this.isCoordinator && this.#wake(),
    );
    while (!signal.aborted) {
      const startedAtMs = clock.monotonicMs();
      if (!this.isCoordinator) [this.#term, this.problem, this.lagging] = [undefined, undefined, []];
      const outcome = this.isCoordinator ? await this.#tryRound() : undefined;
      failures = outcome === 'failed' ? failures + 1 : 0;
      if (outcome === 'complete') this.#completeAtMs = startedAtMs;
      for (const waiter of [...this.#waiters]) waiter(outcome === 'complete' ? startedAtMs : undefined);
      const delayMs =
        failures > 0
          ? backoffMs(failures, { baseMs: 200, maxMs: intervalMs }, random)
          : startedAtMs + intervalMs - clock.monotonicMs();
      const isUrgent = outcome === 'behind' || (outcome === 'complete' && this.#waiters.size > 0);
      await pause(timers, isUrgent ? 0 : Math.max(0, delayMs), signal, (wake) => {
        this.#wake = wake;
        return () => undefined;
      });
    }
    stopWatching();
    await this.#expiry.stop();
  }

  /** Resolves once a round that started after the call is complete. Rejects with the signal's reason or the problem. */
  sync(signal: AbortSignal): Promise<void> {
    const calledAtMs = this.#options.clock.monotonicMs();
    signal.throwIfAborted();
    if (this.#waiters.size >= 1_000)
      throw new DomainError('LIMIT_EXCEEDED', 'too many calls are waiting for the backup');
    return new Promise((resolve, reject) => {
      const end = (error?: unknown): void => {
        this.#waiters.delete(waiter);
        signal.removeEventListener('abort', onAbort);
        if (error === undefined) resolve();
        else reject(error);
      };
      const onAbort = (): void => end(signal.reason);
      const waiter = (completeAtMs: number | undefined): void => {
        if (completeAtMs !== undefined && completeAtMs >= calledAtMs) end();
        else if (!this.isCoordinator)
          end(new DomainError('NOT_AVAILABLE', 'another broker coordinates the backup now'));
        else if (this.problem !== undefined) end(new DomainError('BACKUP_STORE_FAILED', this.problem));
      };
      this.#waiters.add(waiter);
      signal.addEventListener('abort', onAbort, { once: true });
      this.#wake();
    });
  }

  /** Has the next rounds upload again whatever the newest restore point cannot restore. */
  async repair(signal: AbortSignal): Promise<void> {
    const { archive, logger } = this.#options;
    const damaged = await damagedRanges(archive(), signal);
    if (damaged.length > 0) logger.warn({ partitions: damaged.length }, 'uploading damaged partitions again');
    this.#term?.repair(damaged);
  }

  async #tryRound(): Promise<Outcome> {
    const { logger, signal } = this.#options;
    try {
      const outcome = await this.#round(await this.#currentTerm());
      if (this.problem !== undefined) logger.info({}, 'the backup has resumed');
      this.problem = undefined;
      return outcome;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (error.message !== this.problem && !signal.aborted)
        logger.error({ reason: error.message }, 'the backup has stopped');
      this.problem = error.message;
      return 'failed';
    }
  }

  async #currentTerm(): Promise<Term> {
    const { archive, watch, localId, logger, clock, signal, onBackupTime } = this.#options;
    requireLevel(watch.image.cluster.features, backupLevel);
    const state = this.#twinPoints < 2 ? await this.#term?.check(signal) : undefined;
    if (state === 'current') return this.#term as Term;
    // The last point of this broker's previous incarnation may arrive late, but not a second one, and not after its own.
    if (state === 'twin') this.#twinPoints += this.#term?.hasPublished ? 2 : 1;
    if (this.#twinPoints >= 2) {
      const text = `another broker ${localId} with this cluster's ID writes to the same backup. ${copyAdvice}. Otherwise stop the copy and restart this broker`;
      throw new DomainError('BACKUP_STORE_FAILED', text);
    }
    this.#term = undefined;
    const term = await Term.begin(
      { archive: archive(), localId, logger, metadataVersion: watch.version, previousTerm: this.#previousTerm },
      signal,
    );
    [this.#term, this.#begunAtMs, this.#hasDiverged] = [term, clock.monotonicMs(), false];
    this.#previousTerm = term.term;
    this.#completeAtMs = term.point?.isComplete ? this.#begunAtMs : Number.NEGATIVE_INFINITY;
    onBackupTime(term.completeMs);
    logger.info({ term: term.term }, 'this broker coordinates the backup');
    return term;
  }

  async #round(term: Term): Promise<Outcome> {
    const { watch, clock, intervalMs, retentionMs, signal, onBackupTime } = this.#options;
    const timeMs = this.#wall.latestMs();
    const [first, second] = [await this.#readWatermarks(), await this.#readWatermarks()];
    const snapshot = watch.image.snapshot();
    const tasks = planRound(snapshot, term.intactPositions(), first, second);
    const results = await this.#upload(term, snapshot, tasks);
    const positions = new Map<string, Position>();
    const lagging: Problem[] = [];
    let hasFailed = false;
    for (const task of tasks) {
      const { position: uploaded, problem, diverged } = results.get(task) ?? { position: task.position, problem: '' };
      const position = settle(task, uploaded, problem !== '', term.timeMs || 1);
      positions.set(keyOf(position), position);
      this.#hasDiverged ||= diverged === true;
      if (position.behindSinceMs === 0) continue;
      const reason = task.problem ?? problem;
      hasFailed ||= reason !== '';
      const topic = watch.image.topicById(position.topicId as TopicId)?.name ?? '';
      const offsets = {
        startOffset: position.endOffset,
        endOffset: Math.max(position.endOffset, task.targetOffset ?? 0),
      };
      lagging.push({ topic, partition: position.partition, ...offsets, reason: reason || 'they are being uploaded' });
    }
    this.lagging = lagging;
    term.advance(positions, timeMs);
    const nowMs = clock.monotonicMs();
    // A log that differs from its backup suggests that this is a copy, so the original gets time to show itself.
    if (this.#hasDiverged && !term.hasPublished && nowMs < this.#begunAtMs + 3 * intervalMs) return 'failed';
    const isComplete = lagging.length === 0;
    if (isComplete || nowMs - this.#completeAtMs >= Math.max(3 * intervalMs, incompleteMinMs)) {
      await term.publish(snapshot, isComplete, this.#wall.earliestMs() - retentionMs, signal);
      onBackupTime(term.completeMs);
      if (nowMs - this.#expiredAtMs >= Math.min(retentionMs / 4, expiryMaxMs)) this.#expiry.tick();
    }
    if (isComplete) return 'complete';
    return hasFailed ? 'failed' : 'behind';
  }

  /** A broker that does not respond is left out. The local metadata gets a moment to catch up with the others'. */
  async #readWatermarks(): Promise<Reading> {
    const { watch, brokers, timers, signal } = this.#options;
    const versions = new Map<number, number>();
    const watermarks = new Map<string, Watermark>();
    const read = async (brokerId: BrokerId): Promise<void> => {
      const response = await brokers.call(
        brokerId,
        BackupPeerService.method.readWatermarks,
        { version: apiVersion },
        readTimeoutMs,
      );
      versions.set(brokerId, Number(response.metadataVersion));
      for (const watermark of response.watermarks.map(toPlain)) {
        const key = keyOf(watermark);
        if (watermark.leaderEpoch > (watermarks.get(key)?.leaderEpoch ?? 0)) watermarks.set(key, watermark);
      }
    };
    const inService = watch.image.brokers().filter(({ state }) => state !== 'fenced');
    await Promise.all(inService.map(({ brokerId }) => read(brokerId).catch(ignoreDomainError)));
    const newest = Math.max(0, ...versions.values());
    if (watch.version < newest) {
      await pause(timers, readTimeoutMs, signal, (wake) => watch.onChange(() => watch.version >= newest && wake()));
    }
    return { versions, watermarks };
  }

  async #upload(term: Term, snapshot: MetadataSnapshotImage, tasks: readonly Task[]): Promise<Map<Task, UploadResult>> {
    const { brokers, localId, intervalMs } = this.#options;
    const head = {
      version: apiVersion,
      brokerId: localId,
      term: BigInt(term.term),
      round: BigInt(term.nextRound()),
      backupTimeMs: BigInt(term.completeMs),
    };
    const byLeader = Map.groupBy(
      tasks.filter(({ targetOffset }) => targetOffset !== undefined),
      ({ leaderId }) => leaderId,
    );
    const archived = archivedOffsets(term, snapshot);
    const results = new Map<Task, UploadResult>();
    const upload = async (brokerId: BrokerId): Promise<void> => {
      const own = byLeader.get(brokerId) ?? [];
      const uploads = own.map(({ position, leaderEpoch, targetOffset = 0 }) => {
        return {
          position: fromPlain(ArchivePositionSchema, position),
          leaderEpoch,
          targetOffset: BigInt(targetOffset),
        };
      });
      try {
        const request = { ...head, uploads, archived: archived.get(brokerId) ?? [] };
        const response = await brokers.call(
          brokerId,
          BackupPeerService.method.uploadPartitions,
          request,
          intervalMs + uploadTimeoutMs,
        );
        for (const [index, task] of own.entries()) {
          const { position, problem, diverged } = response.results[index] ?? {
            problem: 'it got no result',
            diverged: false,
          };
          results.set(task, { position: position ? toPlain(position) : task.position, problem, diverged });
        }
      } catch (error) {
        if (!isDomainError(error)) throw error;
        const problem = `broker ${brokerId}: ${error.message}`;
        for (const task of own) results.set(task, { position: task.position, problem, diverged: false });
      }
    };
    await Promise.all(
      snapshot.brokers.filter(({ state }) => state !== 'fenced').map(({ brokerId }) => upload(brokerId)),
    );
    return results;
  }

  /** A restore may need the oldest objects, so nothing expires while one is running. */
  async #expire(): Promise<void> {
    const { archive, watch, clock, retentionMs, logger, signal } = this.#options;
    if (watch.image.topics().some(({ restoreId }) => restoreId !== undefined)) return;
    this.#expiredAtMs = clock.monotonicMs();
    try {
      const nowMs = this.#wall.earliestMs();
      const objects = await expire(archive(), nowMs - retentionMs, nowMs, signal);
      if (objects > 0) logger.debug({ objects }, 'deleted expired backup objects');
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (!signal.aborted) logger.warn({ reason: error.message }, 'could not delete expired backup objects');
    }
  }
}

/** Returns, by broker, how much each of its replicas may remove. Nothing may be removed while a base is being uploaded. */
function archivedOffsets({ point, positions }: Term, { partitions }: MetadataSnapshotImage) {
  const byBroker = new Map<number, { topicId: string; partition: number; offset: bigint }[]>();
  for (const { topicId, partition, replicas } of partitions) {
    const key = keyOf({ topicId, partition });
    const [published, current] = [point?.positions.get(key), positions.get(key)];
    if (published === undefined || current?.series !== published.series || current.nextBaseSeries !== 0) continue;
    const archived = { topicId, partition, offset: BigInt(published.chunkEndOffset) };
    for (const brokerId of replicas) {
      const list = byBroker.get(brokerId) ?? [];
      byBroker.set(brokerId, list);
      list.push(archived);
    }
  }
  return byBroker;
}

function ignoreDomainError(error: unknown): void {
  if (!isDomainError(error)) throw error;
}
