/**
 * Runs one round of the backup at a time: it reads the leaders' high watermarks, has them upload up to there, and writes
 * a restore point. `round.ts` and `round-state.ts` in `domain/backup/` have the rules.
 *
 * Replicas may remove only what a point in the store covers.
 */

import { backupCoordinatorOf } from '@fleetmq/metadata';
import type { Clock, Logger, TopicId } from '@fleetmq/shared';
import { olderData } from '../../domain/backup/holds.ts';
import { keyOf, type Position, type Range } from '../../domain/backup/position.ts';
import { type Outcome, planRound, settleRound, type Task } from '../../domain/backup/round.ts';
import { type Demand, RoundState } from '../../domain/backup/round-state.ts';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import type { Archive } from '../store/archive.ts';
import { BackupHeld, type Continuity } from './continuity.ts';
import type { Identity } from './identity.ts';
import type { Problem } from './problems.ts';
import { type RoundCallOptions, readWatermarks, uploadAll } from './round-calls.ts';
import { Term } from './term.ts';
import type { UploadResult } from './upload-batch.ts';
import { damagedRanges } from './verifier.ts';

export interface RoundsOptions extends RoundCallOptions {
  readonly archive: () => Archive;
  readonly continuity: Continuity;
  readonly identity: Identity;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly retentionMs: number;
  readonly onBackupTime: (timeMs: number) => void;
}

export interface RoundResult {
  readonly outcome: Outcome;
  /** The partitions that it did not complete. */
  readonly lagging: readonly Problem[];
  /** Why the store refused an upload. */
  readonly storeFailure?: string | undefined;
  /** The brokers that lead a partition whose records the newest point may lack. */
  readonly unsaved?: ReadonlySet<number>;
}

export class Rounds {
  readonly state: RoundState;
  readonly #options: RoundsOptions;
  readonly #wall: BoundedWall;
  #term: Term | undefined;
  #previousTerm = 0;

  constructor(options: RoundsOptions) {
    this.state = new RoundState(options);
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
  }

  /** Ends the term. With `isForced`, the next one accepts the cluster's data until it has written a complete point. */
  reset(isForced = false): void {
    [this.#term, this.state.divergence, this.state.isForced] = [undefined, undefined, isForced];
  }

  repair(damaged: readonly Range[]): void {
    this.#term?.repair(damaged);
  }

  /** Rejects if the store cannot or must not be used. */
  async run(demand: Demand | undefined): Promise<RoundResult> {
    const { watch, localId, identity, clock, retentionMs, signal, onBackupTime } = this.#options;
    const { state } = this;
    if (state.divergence !== undefined) throw new BackupHeld(state.divergence);
    const round = { startedAtMs: clock.monotonicMs(), demand };
    const isChecked = this.#term === undefined || state.mustCheck(round, watch.image.brokers().length);
    const term = isChecked ? await this.#currentTerm() : (this.#term as Term);

    const timeMs = this.#wall.latestMs();
    const [first, second] = [await readWatermarks(this.#options), await readWatermarks(this.#options)];
    const snapshot = watch.image.snapshot();
    const origin = await identity.originIn(snapshot);
    const tasks = planRound(snapshot, term.intactPositions(), first, second);
    const hasBacklog = tasks.some(({ position, targetOffset }) => targetOffset !== position.endOffset);
    if (!isChecked && hasBacklog && !(await this.#confirm(term))) return this.run('check');
    const uploads = await uploadAll({ term, snapshot, tasks, keepDiverged: !state.isForced }, this.#options);
    await this.assertNotDiverged(uploads);
    const { positions, outcome, ...settled } = settleRound(tasks, uploads, term.timeMs || 1);
    term.advance(positions, timeMs);
    const lagging = settled.lagging.map(({ position, ...rest }) => {
      return {
        topic: this.#topicOf(position),
        partition: position.partition,
        startOffset: position.endOffset,
        ...rest,
      };
    });
    const result = { outcome, lagging, storeFailure: [...uploads.values()].find((each) => each.storeFailed)?.problem };

    const isComplete = outcome === 'complete';
    const own = identity.next(term, isComplete ? origin : undefined);
    if (own !== undefined && (isChecked || hasBacklog)) await identity.searchStore(own);
    const metadata = term.nextMetadata(snapshot, own, this.#wall.earliestMs() - retentionMs);
    if (state.mustPublish(round, outcome, !term.repeats(metadata, isComplete), clock.monotonicMs())) {
      if (backupCoordinatorOf(watch.image.brokers())?.brokerId !== localId) return { ...result, outcome: 'failed' };
      if (!isChecked && !hasBacklog && !(await this.#confirm(term))) return this.run('check');
      await term.publish(metadata, snapshot.version, isComplete, signal);
      state.onPublished(round);
    }
    if (isComplete) {
      term.completeMs = timeMs;
      state.onComplete(round);
    }
    onBackupTime(term.completeMs);
    const unsaved = tasks.filter(
      ({ position, targetOffset }) => targetOffset !== (term.point?.positions.get(keyOf(position))?.endOffset ?? 0),
    );
    return { ...result, unsaved: new Set(unsaved.map(({ leaderId }) => leaderId)) };
  }

  /** Throws BackupHeld if a current leader lacks records that the backup has. */
  async assertNotDiverged(uploads: ReadonlyMap<Task, UploadResult>): Promise<void> {
    const [task] = [...uploads].find(([{ problem }, { diverged }]) => diverged && problem === undefined) ?? [];
    if (task === undefined || this.state.isForced) return;
    const { position } = task;
    const name = `${this.#topicOf(position)}-${position.partition}`;
    const lacking = `records of ${name} before offset ${position.endOffset} that this cluster lacks`;
    if (this.#term?.point) await this.#options.continuity.noteDivergence(this.#term.point, lacking);
    this.state.divergence = olderData(lacking);
    throw new BackupHeld(this.state.divergence);
  }

  /** Ends the term unless the store's newest point is the one that it expects. */
  async #confirm(term: Term): Promise<boolean> {
    const isCurrent = await term.isCurrent(this.#options.signal);
    if (isCurrent) this.state.onChecked(this.#options.clock.monotonicMs());
    else this.#term = undefined;
    return isCurrent;
  }

  async #currentTerm(): Promise<Term> {
    const { archive, continuity, watch, identity, logger, clock, signal, onBackupTime } = this.#options;
    const last = this.#term;
    if (last !== undefined && (await this.#confirm(last))) return last;
    identity.invalidateOrigin();
    const term = await Term.begin(
      {
        ...this.#options,
        archive: archive(),
        metadataVersion: watch.version,
        previousTerm: this.#previousTerm,
        isForced: this.state.isForced,
      },
      signal,
    );
    this.#previousTerm = term.term;
    // A copy that was made while the cluster ran has points whose objects it missed.
    if (term.point !== undefined && (await continuity.hasMoved()))
      term.repair(await damagedRanges(archive(), signal, true));
    this.#term = term;
    this.state.onTermBegun(term.point?.isComplete ?? false, clock.monotonicMs());
    onBackupTime(term.completeMs);
    logger.info({ term: term.term }, 'this broker coordinates the backup');
    return term;
  }

  #topicOf({ topicId }: Position): string {
    return this.#options.watch.image.topicById(topicId as TopicId)?.name ?? '';
  }
}
