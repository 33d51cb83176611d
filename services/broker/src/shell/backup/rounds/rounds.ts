/**
 * Performs the actions of a backup round, and reports the result of each as an event. `domain/backup/round-state.ts`
 * decides their order, and `domain/backup/round.ts` decides what each partition uploads.
 */

import type { ArchiveMetadata, ArchiveOrigin } from '@fleetmq/gen/broker/archive';
import { backupCoordinatorOf, type MetadataSnapshotImage } from '@fleetmq/metadata';
import { assert, type Clock, isDomainError, type Logger, type TopicId, unreachable } from '@fleetmq/shared';
import { olderData } from '../../../domain/backup/holds.ts';
import { clockToleranceMs } from '../../../domain/backup/point-times.ts';
import type { Position, Range } from '../../../domain/backup/position.ts';
import { type Outcome, planRound, settleRound, type Task, unsavedLeaders } from '../../../domain/backup/round.ts';
import type { Change, Interruption } from '../../../domain/backup/round-failures.ts';
import {
  type Demand,
  type DraftPoint,
  type RoundAction,
  type RoundEvent,
  type RoundPlan,
  RoundState,
} from '../../../domain/backup/round-state.ts';
import { BoundedWall } from '../../../domain/bounded-wall.ts';
import type { Archive } from '../../store/archive.ts';
import { BackupHeld, type Continuity } from '../continuity/continuity.ts';
import type { Identity } from '../continuity/identity.ts';
import type { Problem } from '../problems.ts';
import { damagedRanges } from '../verifier.ts';
import { type RoundCallOptions, readWatermarks, uploadAll } from './round-calls.ts';
import { Term } from './term.ts';
import type { UploadResult } from './upload-batch.ts';

export interface RoundsOptions extends RoundCallOptions {
  readonly archive: () => Archive;
  readonly continuity: Continuity;
  readonly identity: Identity;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly retentionMs: number;
  /** Receives the backup time. Everything that was committed before that time is in the store. */
  readonly onBackupTime: (timeMs: number) => void;
}

/** The result of a round. An interrupted round has neither `lagging` nor `unsaved`. */
export interface RoundResult {
  readonly outcome: Outcome;
  readonly change: Change;
  /** The partitions that the round did not upload completely. */
  readonly lagging?: readonly Problem[];
  /** The IDs of the leaders whose records may not all be in the newest point. */
  readonly unsaved?: ReadonlySet<number>;
}

interface Plan extends RoundPlan {
  /** The wall-clock time just before the watermarks were first read. It becomes the time of the point. */
  readonly timeMs: number;
  readonly snapshot: MetadataSnapshotImage;
  readonly origin: ArchiveOrigin | undefined;
  readonly tasks: readonly Task[];
}

interface Draft extends DraftPoint {
  readonly plan: Plan;
  readonly metadata: ArchiveMetadata;
  readonly lagging: readonly Problem[];
}

type Event = RoundEvent<Plan, Draft>;
type Action<Kind> = Extract<RoundAction<Plan, Draft>, { kind: Kind }>;

export class Rounds {
  readonly state: RoundState<Plan, Draft>;
  readonly #options: RoundsOptions;
  readonly #wall: BoundedWall;
  /** The term that this broker began last. The state machine knows whether it is still valid. */
  #lastTerm: Term | undefined;

  constructor(options: RoundsOptions) {
    this.state = new RoundState(options);
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
  }

  /**
   * Runs one round that satisfies the `demands` of the waiting callers. A failure is part of the result, so only a bug
   * makes it reject.
   */
  async run(demands: readonly Demand[] = []): Promise<RoundResult> {
    const { clock, watch } = this.#options;
    let event: Event = { kind: 'started', demands, brokerCount: watch.image.brokers().length };
    for (;;) {
      const action: RoundAction<Plan, Draft> = this.state.step(event, clock.monotonicMs());
      if (action.kind === 'end') return this.#end(action);
      event = await this.#perform(action).catch(interrupted);
    }
  }

  /** Ends the term, either because an administrator overrides a hold (`isForced`) or because another broker coordinates. */
  reset(isForced = false): void {
    if (isForced) this.state.override();
    else this.state.resign(this.#options.clock.monotonicMs());
  }

  /** Makes the next round upload the partitions of these ranges again, from the start of their logs. */
  repair(damaged: readonly Range[]): void {
    this.#lastTerm?.repair(damaged);
  }

  /** Throws BackupHeld if the current leader of a partition lacks records that the backup has. */
  async assertNotDiverged(uploads: ReadonlyMap<Task, UploadResult>): Promise<void> {
    const [task] = [...uploads].find(([{ problem }, { diverged }]) => diverged && problem === undefined) ?? [];
    if (task === undefined) return;
    const { position } = task;
    const name = `${this.#topicOf(position)}-${position.partition}`;
    const lacking = `records of ${name} before offset ${position.endOffset} that this cluster lacks`;
    if (this.#term.point) await this.#options.continuity.noteDivergence(this.#term.point, lacking);
    throw new BackupHeld({ ...olderData(lacking), isDivergence: true });
  }

  get #term(): Term {
    assert(this.#lastTerm !== undefined, 'a round of the backup has no term');
    return this.#lastTerm;
  }

  async #perform(action: Exclude<RoundAction<Plan, Draft>, { kind: 'end' }>): Promise<Event> {
    switch (action.kind) {
      case 'check-store':
        return { kind: 'store-checked', isCurrent: await this.#term.isCurrent(this.#options.signal) };
      case 'begin-term':
        return this.#beginTerm(action);
      case 'read-watermarks':
        return this.#readWatermarks();
      case 'upload':
        return this.#upload(action);
      case 'write-point':
        return this.#writePoint(action);
      default:
        return unreachable(action);
    }
  }

  async #beginTerm({ isForced }: Action<'begin-term'>): Promise<Event> {
    const { archive, continuity, watch, identity, logger, signal, onBackupTime } = this.#options;
    identity.invalidateOrigin();
    const previousTerm = this.#lastTerm?.term ?? 0;
    const start = { archive: archive(), metadataVersion: watch.version, previousTerm, isForced };
    const term = await Term.begin({ ...this.#options, ...start }, signal);
    this.#lastTerm = term;
    // If the store was copied to a new URL while the cluster ran, the copy can have a point but lack some of its objects.
    if (term.point !== undefined && (await continuity.hasMoved()))
      term.repair(await damagedRanges(archive(), signal, true));
    onBackupTime(term.completeMs);
    logger.info({ term: term.term }, 'this broker coordinates the backup');
    return { kind: 'term-begun', continuesCompletePoint: term.point?.isComplete ?? false };
  }

  async #readWatermarks(): Promise<Event> {
    const { watch, identity, clock } = this.#options;
    const timeMs = Math.floor(clock.wallMs());
    const first = await readWatermarks(this.#options);
    const second = await readWatermarks(this.#options);
    const snapshot = watch.image.snapshot();
    const origin = await identity.originIn(snapshot);
    const tasks = planRound(snapshot, this.#term.intactPositions(), first, second);
    const hasBacklog = tasks.some(({ position, targetOffset }) => targetOffset !== position.endOffset);
    return { kind: 'watermarks-read', plan: { timeMs, snapshot, origin, tasks, hasBacklog } };
  }

  /**
   * Has the leaders upload. They are called even without a backlog, because the call also tells each replica how much
   * it may delete.
   */
  async #upload({ plan, isForced, mayUseStore }: Action<'upload'>): Promise<Event> {
    const { watch, localId, identity, retentionMs } = this.#options;
    const { timeMs, snapshot, origin, tasks } = plan;
    const term = this.#term;
    const uploads = await uploadAll({ term, snapshot, tasks, keepDiverged: !isForced }, this.#options);
    if (!isForced) await this.assertNotDiverged(uploads);
    const { positions, outcome, lagging } = settleRound(tasks, uploads, term.timeMs || 1);
    term.advance(positions, timeMs);

    const isComplete = outcome === 'complete';
    const own = identity.next(term, isComplete ? origin : undefined);
    if (mayUseStore) await identity.searchStore(own);
    // A topic that was deleted while the clock was behind seems older than it is.
    const oldestMs = this.#wall.hasReturned(retentionMs) ? 0 : this.#wall.earliestMs() - retentionMs;
    const horizonMs = this.#wall.horizonMs(retentionMs);
    const metadata = term.nextMetadata(snapshot, own, oldestMs, horizonMs);
    const wasSetBack = timeMs < (term.point?.timeMs ?? 0) - clockToleranceMs;
    const draft = {
      plan,
      metadata,
      outcome,
      hasChanged: wasSetBack || !term.repeats(metadata, isComplete),
      storeFailure: [...uploads.values()].find(({ storeFailed }) => storeFailed)?.problem,
      lagging: lagging.map(({ position, endOffset, reason }) => {
        const { partition, endOffset: startOffset } = position;
        return { topic: this.#topicOf(position), partition, startOffset, endOffset, reason };
      }),
    };
    return { kind: 'uploaded', draft, isCoordinator: backupCoordinatorOf(watch.image.brokers())?.brokerId === localId };
  }

  async #writePoint({ draft }: Action<'write-point'>): Promise<Event> {
    const { metadata, plan, outcome } = draft;
    await this.#term.publish(metadata, plan.snapshot.version, outcome === 'complete', this.#options.signal);
    return { kind: 'point-written', draft };
  }

  #end({ outcome, change, draft }: Action<'end'>): RoundResult {
    if (draft === undefined) return { outcome, change };
    if (outcome === 'complete') this.#options.onBackupTime(this.#term.markComplete());
    const unsaved = unsavedLeaders(draft.plan.tasks, this.#term.point?.positions);
    return { outcome, change, lagging: draft.lagging, unsaved };
  }

  #topicOf({ topicId }: Position): string {
    return this.#options.watch.image.topicById(topicId as TopicId)?.name ?? '';
  }
}

/** Turns the error of an action into an event. Any error other than a DomainError is a bug, and is thrown again. */
function interrupted(error: unknown): Event {
  if (!isDomainError(error)) throw error;
  const isPeer = error.code === 'NOT_AVAILABLE' || error.code === 'TIMEOUT';
  const interruption: Interruption =
    error instanceof BackupHeld
      ? { ...error.hold, cause: 'hold' }
      : { message: error.message, cause: isPeer ? 'peer' : 'store' };
  return { kind: 'interrupted', interruption };
}
