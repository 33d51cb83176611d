/**
 * Runs one round of the backup at a time: it reads the leaders' high watermarks, has them upload up to there, and writes
 * a restore point. `domain/backup/round.ts` has the rules. A round in which nothing has changed does not use the store.
 *
 * Replicas may remove only what a point in the store covers. A round that some partition could not complete is
 * published only once that has lasted a while, so that after a failover the newest point is still a complete one.
 */
import { backupCoordinatorOf } from '@fleetmq/metadata';
import type { Clock, Logger, TopicId } from '@fleetmq/shared';
import { keyOf, type Position, type Range } from '../../domain/backup/position.ts';
import { planRound, settle, type Task } from '../../domain/backup/round.ts';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import type { Archive } from '../store/archive.ts';
import { type BackupHeld, type Continuity, olderData } from './continuity.ts';
import type { Identity } from './identity.ts';
import type { Problem } from './problems.ts';
import { type RoundCallOptions, readWatermarks, uploadAll } from './round-calls.ts';
import { Term } from './term.ts';
import { type UploadResult, unchanged } from './upload-batch.ts';

export interface RoundsOptions extends RoundCallOptions {
  readonly archive: () => Archive;
  readonly continuity: Continuity;
  readonly identity: Identity;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly retentionMs: number;
  readonly onBackupTime: (timeMs: number) => void;
}

/** What a round must do even if nothing has changed: check the store, or also write a point. */
export type Demand = 'check' | 'publish';

export interface RoundResult {
  /** `behind` means that the round made progress without reaching the end. */
  readonly outcome: 'complete' | 'behind' | 'failed';
  /** The partitions that it did not complete. */
  readonly lagging: readonly Problem[];
  /** Why the store refused an upload. */
  readonly storeFailure?: string | undefined;
  /** The brokers that lead a partition whose records the newest point may lack. */
  readonly unsaved?: ReadonlySet<number>;
}

const incompleteMinMs = 30_000;
/** An idle cluster writes a point this often, which shows that the store works and lets older points expire. */
const idleIntervals = 60;

export function idlePeriodMs({ intervalMs, retentionMs }: Pick<RoundsOptions, 'intervalMs' | 'retentionMs'>): number {
  return Math.min(idleIntervals * intervalMs, retentionMs / 4);
}

export class Rounds {
  /** The monotonic time at which the store last had the expected point. */
  checkedAtMs: number = Number.NEGATIVE_INFINITY;
  readonly #options: RoundsOptions;
  readonly #wall: BoundedWall;
  #term: Term | undefined;
  #previousTerm = 0;
  /** Monotonic times. */
  #begunAtMs = 0;
  #completeAtMs = Number.NEGATIVE_INFINITY;
  #publishedAtMs = Number.NEGATIVE_INFINITY;
  /** This stays set, or deleting the topic that differs would let the older data through. */
  #divergence: BackupHeld | undefined;
  #isForced = false;

  constructor(options: RoundsOptions) {
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
  }

  /** Ends the term. With `isForced`, the next one accepts the cluster's data until it has written a complete point. */
  reset(isForced = false): void {
    [this.#term, this.#divergence, this.#isForced] = [undefined, undefined, isForced];
  }

  repair(damaged: readonly Range[]): void {
    this.#term?.repair(damaged);
  }

  /** Rejects if the store cannot or must not be used. */
  async run(demand: Demand | undefined): Promise<RoundResult> {
    const { watch, localId, identity, clock, intervalMs, retentionMs, signal, onBackupTime } = this.#options;
    if (this.#divergence !== undefined) throw this.#divergence;
    const startedAtMs = clock.monotonicMs();
    const isDue = startedAtMs - this.#publishedAtMs >= idlePeriodMs(this.#options);
    // A deposed coordinator's point may still arrive, so a young term checks whenever its age has doubled.
    const isYoung =
      startedAtMs - this.checkedAtMs >= this.checkedAtMs - this.#begunAtMs && watch.image.brokers().length > 1;
    const isChecked = demand !== undefined || isDue || isYoung || this.#term === undefined;
    const term = isChecked ? await this.#currentTerm() : (this.#term as Term);

    const timeMs = this.#wall.latestMs();
    const [first, second] = [await readWatermarks(this.#options), await readWatermarks(this.#options)];
    const snapshot = watch.image.snapshot();
    const origin = await identity.originIn(snapshot);
    const tasks = planRound(snapshot, term.intactPositions(), first, second);
    const hasBacklog = tasks.some(({ position, targetOffset }) => targetOffset !== position.endOffset);
    if (!isChecked && hasBacklog && !(await this.#confirm(term))) return this.run('check');
    const uploads = await uploadAll({ term, snapshot, tasks, keepDiverged: !this.#isForced }, this.#options);
    await this.assertNotDiverged(uploads);
    const { positions, ...result } = this.#settle(tasks, uploads, term.timeMs || 1);
    term.advance(positions, timeMs);

    const isComplete = result.outcome === 'complete';
    const own = identity.next(term, isComplete ? origin : undefined);
    if (own !== undefined && (isChecked || hasBacklog)) await identity.searchStore(own);
    const metadata = term.nextMetadata(snapshot, own, this.#wall.earliestMs() - retentionMs);
    const isOverdue = clock.monotonicMs() - this.#completeAtMs >= Math.max(3 * intervalMs, incompleteMinMs);
    const isWanted = isDue || (isComplete && demand === 'publish') || !term.repeats(metadata, isComplete);
    if ((isComplete || isOverdue) && isWanted) {
      if (backupCoordinatorOf(watch.image.brokers())?.brokerId !== localId) return { ...result, outcome: 'failed' };
      if (!isChecked && !hasBacklog && !(await this.#confirm(term))) return this.run('check');
      await term.publish(metadata, snapshot.version, isComplete, signal);
      this.#publishedAtMs = startedAtMs;
    }
    if (isComplete) [term.completeMs, this.#completeAtMs, this.#isForced] = [timeMs, startedAtMs, false];
    onBackupTime(term.completeMs);
    const unsaved = tasks.filter(
      ({ position, targetOffset }) => targetOffset !== (term.point?.positions.get(keyOf(position))?.endOffset ?? 0),
    );
    return { ...result, unsaved: new Set(unsaved.map(({ leaderId }) => leaderId)) };
  }

  /** Throws BackupHeld if a current leader lacks records that the backup has. */
  async assertNotDiverged(uploads: ReadonlyMap<Task, UploadResult>): Promise<void> {
    const [task] = [...uploads].find(([{ problem }, { diverged }]) => diverged && problem === undefined) ?? [];
    if (task === undefined || this.#isForced) return;
    const { position } = task;
    const name = `${this.#topicOf(position)}-${position.partition}`;
    const lacking = `records of ${name} before offset ${position.endOffset} that this cluster lacks`;
    if (this.#term?.point) await this.#options.continuity.noteDivergence(this.#term.point, lacking);
    this.#divergence = olderData(lacking);
    throw this.#divergence;
  }

  /** Ends the term unless the store's newest point is the one that it expects. */
  async #confirm(term: Term): Promise<boolean> {
    const isCurrent = await term.isCurrent(this.#options.signal);
    if (isCurrent) this.checkedAtMs = this.#options.clock.monotonicMs();
    else this.#term = undefined;
    return isCurrent;
  }

  async #currentTerm(): Promise<Term> {
    const { archive, watch, identity, logger, clock, signal, onBackupTime } = this.#options;
    const last = this.#term;
    if (last !== undefined && (await this.#confirm(last))) return last;
    identity.invalidateOrigin();
    const term = await Term.begin(
      {
        ...this.#options,
        archive: archive(),
        metadataVersion: watch.version,
        previousTerm: this.#previousTerm,
        isForced: this.#isForced,
      },
      signal,
    );
    [this.#term, this.#previousTerm, this.checkedAtMs] = [term, term.term, clock.monotonicMs()];
    this.#begunAtMs = this.checkedAtMs;
    this.#completeAtMs = term.point?.isComplete ? this.checkedAtMs : Number.NEGATIVE_INFINITY;
    onBackupTime(term.completeMs);
    logger.info({ term: term.term }, 'this broker coordinates the backup');
    return term;
  }

  #settle(
    tasks: readonly Task[],
    uploads: ReadonlyMap<Task, UploadResult>,
    previousMs: number,
  ): RoundResult & { readonly positions: Map<string, Position> } {
    const positions = new Map<string, Position>();
    const lagging: Problem[] = [];
    let outcome: RoundResult['outcome'] = 'complete';
    for (const task of tasks) {
      const { position: uploaded, problem } = uploads.get(task) ?? unchanged(task.position);
      const position = settle(task, uploaded, problem !== '', previousMs);
      positions.set(keyOf(position), position);
      if (position.behindSinceMs === 0) continue;
      const reason = task.problem ?? problem;
      if (outcome !== 'failed') outcome = reason === '' ? 'behind' : 'failed';
      lagging.push({
        topic: this.#topicOf(position),
        partition: position.partition,
        startOffset: position.endOffset,
        endOffset: Math.max(position.endOffset, task.targetOffset ?? 0),
        reason: reason || 'they are being uploaded',
      });
    }
    const storeFailure = [...uploads.values()].find(({ storeFailed }) => storeFailed)?.problem;
    return { positions, outcome, lagging, storeFailure };
  }

  #topicOf({ topicId }: Position): string {
    return this.#options.watch.image.topicById(topicId as TopicId)?.name ?? '';
  }
}
