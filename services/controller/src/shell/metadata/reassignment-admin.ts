/**
 * Serves the reassignment calls. The leader plans a reassignment, proposes it as a command and streams its progress to
 * the caller. The state is in the metadata, so a new watch can resume where another ended, even on a new leader.
 */

import { equalValues, type MetadataEvent, type MetadataImage, type ReassignmentImage } from '@fleetmq/metadata';
import {
  type BrokerId,
  DomainError,
  LimitExceeded,
  type LogIndex,
  pause,
  type Random,
  randomId,
  type Timers,
  Waiters,
} from '@fleetmq/shared';
import { previewCommand } from '../../domain/apply/apply.ts';
import { requireReassignment } from '../../domain/apply/apply-reassignments.ts';
import type { BrokerLife, CancelledMoves, StartReassignment } from '../../domain/commands.ts';
import { type CopiedBytes, CopyProgress, type MovingPartition } from '../../domain/copy-progress.ts';
import type { BrokerLimits } from '../../domain/planning/capacity.ts';
import {
  type PlannedMove,
  planEmptying,
  planReassignment,
  type ReassignmentTarget,
} from '../../domain/planning/plan-reassignment.ts';
import type { LeadershipState } from '../raft/leadership.ts';
import type { Proposals } from '../raft/propose.ts';
import type { CapacityGuard } from './capacity-guard.ts';
import type { CallOptions, LeaderView } from './leader-view.ts';

export interface ReassignmentAdminOptions {
  readonly leader: LeaderView;
  readonly appliedIndex: () => LogIndex;
  readonly leadership: LeadershipState;
  readonly proposals: Proposals;
  readonly capacity: CapacityGuard;
  readonly random: Random;
  readonly timers: Timers;
}

/** `reassignmentId` is empty if there was nothing to move, or for a dry run. */
export interface StartedReassignment {
  readonly reassignmentId: string;
  readonly moves: readonly PlannedMove[];
}

/** A reassignment with the number of bytes copied so far. */
export interface WatchedReassignment extends CopiedBytes {
  readonly reassignment: ReassignmentImage;
}

export interface MoveOptions extends CallOptions, Pick<StartReassignment, 'bytesPerSecondMax'> {}

interface PlannedReassignment extends StartReassignment {
  readonly moves: readonly PlannedMove[];
}

/** The limit on concurrent watches. */
const watchersMax = 200;
/**
 * The pause between a watch's progress checks. Each check sums the bytes copied over all partitions, and brokers report
 * progress hundreds of times per second.
 */
const lookPauseMs = 200;

export class ReassignmentAdmin {
  readonly #options: ReassignmentAdminOptions;
  readonly #copied = new CopyProgress();
  readonly #waiters = new Waiters();
  #changes = 0;
  #watchers = 0;

  constructor(options: ReassignmentAdminOptions) {
    this.#options = options;
    options.leadership.addListener(() => this.#wake());
  }

  /** Receives the events that the state machine has applied. */
  onEvents(events: readonly MetadataEvent[]): void {
    if (events.some(({ kind }) => kind === 'reassignment-changed')) this.#wake();
  }

  /** Called when a snapshot has replaced the image. */
  onRestore(): void {
    this.#wake();
  }

  async start(wishes: readonly ReassignmentTarget[], call: MoveOptions): Promise<StartedReassignment> {
    return await this.#start(call, (image, brokers) => planReassignment(image, wishes, brokers), 'operator');
  }

  /** Moves every replica off the broker. */
  async empty(brokerId: BrokerId, options: Omit<MoveOptions, 'validateOnly'>): Promise<StartedReassignment> {
    const call = { ...options, validateOnly: false };
    return await this.#start(call, (image, brokers) => planEmptying(image, brokerId, brokers));
  }

  /** Records a broker's progress on the partitions that it leads. */
  onMoving(life: BrokerLife, moving: readonly MovingPartition[]): void {
    if (this.#copied.note(this.#options.leader.image, life, moving)) this.#wake();
  }

  /** Returns the progress that has been reported to this controller. */
  copiedBytes(reassignmentId: string): CopiedBytes {
    return this.#copied.of(this.#options.leader.image, reassignmentId);
  }

  /** Partitions that cannot revert continue their move. Throws REASSIGNMENT_NOT_FOUND. */
  async cancel(reassignmentId: string, signal: AbortSignal): Promise<CancelledMoves> {
    const { leader, proposals } = this.#options;
    await leader.plan({ signal, validateOnly: false }, (image) => requireReassignment(image, reassignmentId));
    return await proposals.propose({ kind: 'cancel-reassignment', reassignmentId }, signal);
  }

  /**
   * Yields the reassignment's current state, and then each change until it ends. Throws REASSIGNMENT_NOT_FOUND or
   * LIMIT_EXCEEDED. Throws NOT_LEADER if this controller loses leadership, and the caller then resumes at the new
   * leader.
   */
  async *watch(reassignmentId: string, signal: AbortSignal): AsyncGenerator<WatchedReassignment> {
    if (this.#watchers >= watchersMax) throw new LimitExceeded(`too many open watches (limit ${watchersMax})`);
    this.#watchers++;
    try {
      yield* this.#follow(reassignmentId, signal);
    } finally {
      this.#watchers--;
    }
  }

  async *#follow(reassignmentId: string, signal: AbortSignal): AsyncGenerator<WatchedReassignment> {
    const { leader, leadership, timers } = this.#options;
    let told: WatchedReassignment | undefined;
    for (;;) {
      await leader.plan({ signal, validateOnly: false }, (image) => requireReassignment(image, reassignmentId));
      // Read the state again, because a change during the await above had no waiter to wake.
      leadership.requireReady();
      const reassignment = requireReassignment(leader.image, reassignmentId);
      const now = { reassignment, ...this.copiedBytes(reassignmentId) };
      if (!equalValues(now, told)) {
        told = now;
        yield now;
        if (reassignment.endedAtMs > 0) return;
      } else await this.#change(signal);
      await pause(timers, lookPauseMs, signal);
    }
  }

  #start(
    call: MoveOptions,
    plan: (image: MetadataImage, brokers: BrokerLimits) => readonly PlannedMove[],
    chosenBy?: 'operator',
  ): Promise<StartedReassignment> {
    const { bytesPerSecondMax } = call;
    const throttle = bytesPerSecondMax === undefined ? {} : { bytesPerSecondMax };
    return this.#options.capacity.run(
      call,
      (image, brokers): PlannedReassignment => {
        const choice = chosenBy && { chosenBy };
        return { kind: 'start-reassignment', reassignmentId: '', moves: plan(image, brokers), ...throttle, ...choice };
      },
      (planned) => this.#carryOut(planned, call),
    );
  }

  async #carryOut(planned: PlannedReassignment, call: CallOptions): Promise<StartedReassignment> {
    const { moves } = planned;
    if (moves.length === 0) return { reassignmentId: '', moves };
    const reassignmentId = randomId(this.#options.random);
    const command = { ...planned, reassignmentId };
    if (call.validateOnly) {
      previewCommand(this.#options.leader.image, command, (this.#options.appliedIndex() + 1) as LogIndex);
      return { reassignmentId: '', moves };
    }
    await this.#options.proposals.propose(command, call.signal);
    return { reassignmentId, moves };
  }

  async #change(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted();
    const seen = this.#changes;
    const hasChanged = await this.#waiters.until(() => this.#changes > seen, { signal });
    if (!hasChanged) throw new DomainError('CANCELLED', 'canceled by the caller');
  }

  #wake(): void {
    this.#changes++;
    this.#waiters.check();
  }
}
