/**
 * Tracks a replica's role (leader, follower or offline) and the latest leader epoch that it knows. Two things change
 * them: the controllers' metadata, and a message from a leader with a newer epoch, which ends an older leadership
 * immediately (P12). Stale updates are ignored.
 *
 * A replica keeps its high watermark when it changes role. The watermark never decreases while the log is open and
 * never exceeds the log's end.
 *
 * States: offline (no leader, or the log is closed) -> leader | follower -> ... in any order, by epoch.
 */
import { followerHighWatermark } from './high-watermark.ts';
import { LeaderState } from './leader.ts';

/** The controllers' view of a partition, which is a subset of the metadata's PartitionImage. */
export interface Assignment {
  /** 0 if the partition has no leader. */
  readonly leaderId: number;
  readonly leaderEpoch: number;
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
  readonly partitionEpoch: number;
}

/** The state of the log and the clock at the time of a change. */
export interface ReplicaFacts {
  readonly endOffset: number;
  readonly durableEndOffset: number;
  readonly minInsyncReplicas: number;
  /** The time by which lag is measured, which leaves out the pauses of this process. */
  readonly nowMs: number;
  readonly monotonicMs: number;
}

export type Role = 'offline' | 'follower' | 'leader';

/** The effect of an assignment change. `hwMoved` is also true when a new leader becomes servable. */
export interface RoleChange {
  readonly before: Role;
  readonly after: Role;
  /** Whether the leader epoch changed. If so, everything that waits under the old epoch must be notified. */
  readonly newEpoch: boolean;
  readonly hwMoved: boolean;
}

export class PartitionState {
  readonly localId: number;
  #assignment: Assignment | undefined;
  #leaderId = 0;
  #leaderEpoch = 0;
  #leader: LeaderState | undefined;
  #role: Role = 'offline';
  #followerHighWatermark: number;
  /** The offset up to which this log is known to match the leader's in the current epoch. */
  #matchedEnd = 0;

  constructor(localId: number, highWatermark: number) {
    this.localId = localId;
    this.#followerHighWatermark = highWatermark;
  }

  get role(): Role {
    return this.#role;
  }

  /** Defined if and only if the role is leader. */
  get leader(): LeaderState | undefined {
    return this.#leader;
  }

  /** 0 if the leader is unknown or there is none. */
  get leaderId(): number {
    return this.#leaderId;
  }

  get leaderEpoch(): number {
    return this.#leaderEpoch;
  }

  /** The newest assignment that was applied. */
  get assignment(): Assignment | undefined {
    return this.#assignment;
  }

  get highWatermark(): number {
    return this.#leader?.highWatermark ?? this.#followerHighWatermark;
  }

  get matchedEnd(): number {
    return this.#matchedEnd;
  }

  /**
   * Caps the high watermark at the end of the log that was opened, because the stored watermark may belong to a log
   * that has since been replaced.
   */
  onLogOpened(endOffset: number): void {
    this.#followerHighWatermark = Math.min(this.#followerHighWatermark, endOffset);
  }

  /** Applies an assignment from the controllers. Returns undefined if it is not newer than the known state. */
  applyAssignment(assignment: Assignment, facts: ReplicaFacts): RoleChange | undefined {
    const known = this.#assignment;
    if (known !== undefined && assignment.partitionEpoch <= known.partitionEpoch) return undefined;
    this.#assignment = assignment;
    if (assignment.leaderEpoch < this.#leaderEpoch) return undefined;
    if (assignment.leaderEpoch === this.#leaderEpoch && this.#leader !== undefined && this.#leads(assignment)) {
      return this.#change(
        this.#role,
        false,
        this.#leader.onAssignment(assignment, facts.nowMs, facts.minInsyncReplicas),
      );
    }
    return this.#become(assignment.leaderId, assignment.leaderEpoch, facts);
  }

  /**
   * Handles a message from a leader. If its epoch is newer than the known one, this replica becomes its follower.
   * Otherwise the result is undefined.
   */
  observeLeader(leaderId: number, leaderEpoch: number): RoleChange | undefined {
    if (leaderEpoch <= this.#leaderEpoch) return undefined;
    return this.#follow(leaderId, leaderEpoch);
  }

  /**
   * Records that the follower's log matches the leader's up to `matchedEnd`. `leaders` is the leader's high watermark.
   * Returns true if the follower's high watermark advanced.
   */
  onMatch(matchedEnd: number, leaders: number): boolean {
    this.#matchedEnd = Math.max(this.#matchedEnd, matchedEnd);
    const before = this.#followerHighWatermark;
    this.#followerHighWatermark = followerHighWatermark(before, leaders, this.#matchedEnd);
    return this.#followerHighWatermark > before;
  }

  /** Records that the log was emptied and now starts at `offset`. Everything before that offset is committed. */
  onReset(offset: number): void {
    this.#followerHighWatermark = Math.max(this.#followerHighWatermark, offset);
    this.#matchedEnd = offset;
  }

  /** Called when the log is closed or the partition is removed from this broker. */
  stop(): RoleChange {
    const before = this.#role;
    this.#retireLeader();
    this.#role = 'offline';
    return this.#change(before, true, false);
  }

  #leads(assignment: Assignment): boolean {
    return assignment.leaderId === this.localId && assignment.replicas.includes(this.localId);
  }

  #become(leaderId: number, leaderEpoch: number, facts: ReplicaFacts): RoleChange {
    const assignment = this.#assignment;
    if (assignment === undefined || !this.#leads(assignment)) return this.#follow(leaderId, leaderEpoch);
    const before = this.#role;
    const highWatermark = Math.min(this.highWatermark, facts.endOffset);
    this.#retireLeader();
    this.#setEpoch(leaderId, leaderEpoch);
    this.#role = 'leader';
    this.#leader = new LeaderState({ ...assignment, ...facts, localId: this.localId, highWatermark });
    return this.#change(before, true, this.#leader.highWatermark > highWatermark);
  }

  #follow(leaderId: number, leaderEpoch: number): RoleChange {
    const before = this.#role;
    const newEpoch = leaderEpoch !== this.#leaderEpoch;
    this.#retireLeader();
    this.#setEpoch(leaderId, leaderEpoch);
    this.#role = leaderId === 0 ? 'offline' : 'follower';
    return this.#change(before, newEpoch, false);
  }

  #setEpoch(leaderId: number, leaderEpoch: number): void {
    if (leaderEpoch !== this.#leaderEpoch) this.#matchedEnd = 0;
    this.#leaderId = leaderId;
    this.#leaderEpoch = leaderEpoch;
  }

  #retireLeader(): void {
    if (this.#leader !== undefined) this.#followerHighWatermark = this.#leader.highWatermark;
    this.#leader = undefined;
  }

  #change(before: Role, newEpoch: boolean, hwMoved: boolean): RoleChange {
    return { before, after: this.#role, newEpoch, hwMoved };
  }
}
