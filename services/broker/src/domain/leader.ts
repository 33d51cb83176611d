/**
 * A partition leader's state and decisions in one leader epoch: each replica's durable end, the high watermark, the ack
 * points and the next ISR change to propose. It is pure, and the shell does the I/O. follower-account.ts tracks each
 * follower.
 *
 * A follower's end counts only after it has responded in this epoch under its current registration, because an end from
 * an earlier incarnation proves nothing (P14). A follower is caught up at a given moment if it is responsive and has
 * everything that was durable on the leader then. The leader proposes removing a follower whose log has failed or that
 * has not been caught up for `lagMaxMs` on the monotonic clock. It proposes adding one that has reached both the high
 * watermark and the start of the epoch (P7, P10). The design is Kafka's (KIP-497, KIP-966), with push instead of pull.
 *
 * Invariants: `highWatermark` never decreases and never exceeds `durableEndOffset`; `durableEndOffset <= endOffset`.
 */
import { assert, DomainError } from '@fleetmq/shared';
import { type AckRule, ackPoint, needsInsyncReplicas } from './custom-acks.ts';
import { FollowerAccount } from './follower-account.ts';
import { advanceHighWatermark, isWatermarkServable, unconfirmed } from './high-watermark.ts';
import { type IsrProposal, IsrState } from './isr.ts';

export interface LeaderStart {
  readonly localId: number;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
  /** The assigned replicas, including the leader. */
  readonly replicas: readonly number[];
  readonly inSyncReplicas: readonly number[];
  /** The leader's log end offset at the time of the election. */
  readonly endOffset: number;
  readonly durableEndOffset: number;
  /** The high watermark that this replica knew before the election. */
  readonly highWatermark: number;
  readonly minInsyncReplicas: number;
  /** The time by which lag is measured, which leaves out the pauses of this process. */
  readonly nowMs: number;
  readonly monotonicMs: number;
}

/** Returns the broker epoch of a broker that may be in an ISR now, and undefined for any other broker. */
export type LiveBrokerEpoch = (brokerId: number) => number | undefined;

export class LeaderState {
  readonly localId: number;
  readonly leaderEpoch: number;
  readonly epochStartOffset: number;
  /** The monotonic time at which this leadership began. */
  readonly sinceMs: number;
  readonly isr: IsrState;
  #replicas: readonly number[];
  #followers = new Map<number, FollowerAccount>();
  #followerIds: readonly number[] = [];
  #durableEndOffset: number;
  #highWatermark: number;
  #minInsyncReplicas: number;
  #servable = false;
  #maintainedAtMs: number;

  constructor(start: LeaderStart) {
    assert(
      start.replicas.includes(start.localId),
      `broker ${start.localId} leads a partition of which it is not a replica`,
    );
    assert(start.highWatermark <= start.endOffset, `watermark ${start.highWatermark} is above end ${start.endOffset}`);
    this.localId = start.localId;
    this.leaderEpoch = start.leaderEpoch;
    this.epochStartOffset = start.endOffset;
    this.sinceMs = start.monotonicMs;
    this.isr = new IsrState(start.inSyncReplicas, start.partitionEpoch);
    this.#replicas = start.replicas;
    this.#durableEndOffset = start.durableEndOffset;
    this.#highWatermark = start.highWatermark;
    this.#minInsyncReplicas = start.minInsyncReplicas;
    this.#maintainedAtMs = start.nowMs;
    this.#keepFollowers(start.nowMs);
    this.#advance();
  }

  get replicas(): readonly number[] {
    return this.#replicas;
  }

  get followerIds(): readonly number[] {
    return this.#followerIds;
  }

  get durableEndOffset(): number {
    return this.#durableEndOffset;
  }

  get highWatermark(): number {
    return this.#highWatermark;
  }

  get minInsyncReplicas(): number {
    return this.#minInsyncReplicas;
  }

  /** Whether the leader may serve reads (P9). Once true, it stays true. */
  get servable(): boolean {
    return this.#servable;
  }

  /**
   * Returns the partition epoch in which the follower was added to the replicas. The follower must know that epoch
   * before it confirms anything. Returns 0 if there is no such requirement.
   */
  sinceEpochOf(brokerId: number): number {
    return this.#followers.get(brokerId)?.sinceEpoch ?? 0;
  }

  /** Returns a replica's durable end, or `unconfirmed` if it has not responded in this epoch. */
  durableEndOf(brokerId: number): number {
    if (brokerId === this.localId) return this.#durableEndOffset;
    return this.#followers.get(brokerId)?.durableEnd ?? unconfirmed;
  }

  /** Records that the leader's own log is durable up to `end`. Returns true if the high watermark advanced. */
  onLocalDurable(end: number): boolean {
    if (end <= this.#durableEndOffset) return false;
    this.#durableEndOffset = end;
    return this.#advance();
  }

  /**
   * Records a follower's report, under the registration `brokerEpoch`, that its log matches the leader's and is durable
   * up to `end`. Returns true if the high watermark advanced. Reports from an older registration or from a broker that
   * is not a replica are ignored.
   */
  onFollowerDurable(brokerId: number, end: number, brokerEpoch: number, nowMs: number): boolean {
    const follower = this.#followers.get(brokerId);
    if (follower?.onDurable(end, brokerEpoch) !== true) return false;
    follower.noteProgress(this.#durableEndOffset, nowMs);
    return this.#advance();
  }

  /** Records that a follower's log starts at `startOffset` or later. */
  onFollowerStart(brokerId: number, startOffset: number): void {
    this.#followers.get(brokerId)?.onStart(startOffset);
  }

  /**
   * Whether every replica that could lead next has deleted its records before `startOffset`. This is unknown while the
   * ISR is below min.insync.replicas, because a replica that has left the ISR may then be elected (KIP-966).
   */
  isStartShared(startOffset: number): boolean {
    if (this.isBelowMinInsync) return false;
    return this.isr.maximal.every((id) => (this.#followers.get(id)?.startOffset ?? startOffset) >= startOffset);
  }

  /** Discards what the broker had confirmed if it has registered again. */
  onFollowerRestarted(brokerId: number, brokerEpoch: number): void {
    this.#followers.get(brokerId)?.onRestarted(brokerEpoch);
  }

  /**
   * Records that the follower's log has failed. It leaves the ISR, and counts again once it responds with a new log.
   */
  onFollowerFailed(brokerId: number): void {
    this.#followers.get(brokerId)?.onFailed();
  }

  /** Records that the follower's disk is full. It leaves the ISR at once if the others can commit without it. */
  onFollowerFull(brokerId: number): void {
    this.#followers.get(brokerId)?.onFull();
  }

  /**
   * Whether the follower may replace its failed log with an empty one. It must not be in the committed ISR or in any
   * proposed ISR that may still take effect (P14).
   */
  mayRebuild(brokerId: number): boolean {
    return this.#followers.get(brokerId)?.isFailed === true && !this.isr.maximal.includes(brokerId);
  }

  /** Records that the follower's broker is unresponsive. It last responded at `heardAtMs`. */
  onFollowerSilent(brokerId: number, heardAtMs: number): void {
    this.#followers.get(brokerId)?.onSilent(heardAtMs, this.#durableEndOffset);
  }

  onFollowerHeard(brokerId: number): void {
    this.#followers.get(brokerId)?.onHeard();
  }

  /** Applies an update from the controllers within this leader epoch. Returns true if the high watermark advanced. */
  onAssignment(
    assignment: {
      readonly replicas: readonly number[];
      readonly inSyncReplicas: readonly number[];
      readonly partitionEpoch: number;
    },
    nowMs: number,
    minInsyncReplicas = this.#minInsyncReplicas,
  ): boolean {
    const { partitionEpoch: epochBefore } = this.isr;
    if (!this.isr.commit(assignment.inSyncReplicas, assignment.partitionEpoch)) return false;
    this.#replicas = assignment.replicas;
    // The ISR and the minimum must change together. The new value of one with the old value of the other could commit
    // too much.
    this.#minInsyncReplicas = minInsyncReplicas;
    // If a partition epoch was skipped, a replica may have been removed in it and added again since.
    this.#keepFollowers(nowMs, assignment.partitionEpoch === epochBefore + 1);
    return this.#advance();
  }

  /** Returns true if the high watermark advanced. */
  onMinInsyncReplicas(value: number): boolean {
    this.#minInsyncReplicas = value;
    return this.#advance();
  }

  /** Throws NOT_ENOUGH_REPLICAS if the rule cannot be met now. Call it before the append (P4). */
  assertCanAck(rule: AckRule): void {
    if (needsInsyncReplicas(rule)) this.assertEnoughInsync('nothing was written');
  }

  /** Throws NOT_ENOUGH_REPLICAS below min.insync.replicas. `consequence` tells the caller what was not done. */
  assertEnoughInsync(consequence: string): void {
    if (!this.isBelowMinInsync) return;
    throw new DomainError('NOT_ENOUGH_REPLICAS', `${this.#isrText()}: ${consequence}`, { retryAfterMs: 100 });
  }

  get isBelowMinInsync(): boolean {
    return this.isr.committed.length < this.#minInsyncReplicas;
  }

  /** Returns the error for appended requests that are waiting when the ISR shrinks below min.insync.replicas. */
  notEnoughReplicasAfterAppend(): DomainError {
    return new DomainError(
      'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
      `${this.#isrText()}: the records are in the leader's log and may survive`,
    );
  }

  /** Requests that end at or below the returned offset are acknowledged. */
  ackPoint(rule: AckRule): number {
    // The common rules do not need each replica's end.
    if (rule.kind === 'leader') return this.#durableEndOffset;
    if (rule.kind === 'committed' && rule.replicas <= 1) return this.#highWatermark;
    return ackPoint(rule, {
      highWatermark: this.#highWatermark,
      leaderDurableEnd: this.#durableEndOffset,
      durableEnds: this.#replicas.map((id) => this.durableEndOf(id)),
    });
  }

  /**
   * Whether all replicas are in sync, are responsive and have everything that is durable on the leader. If so,
   * `maintainIsr` has nothing to do.
   */
  get isSettled(): boolean {
    if (this.isr.pending !== undefined || this.isr.committed.length < this.#replicas.length) return false;
    for (const { durableEnd, isSilent } of this.#followers.values()) {
      if (isSilent || durableEnd < this.#durableEndOffset) return false;
    }
    return true;
  }

  /**
   * Returns the ISR change to propose now, if any. Call it periodically until `isSettled`. While a proposal is pending,
   * the only new one is to withdraw a joining replica that has fallen behind or registered again. A replica may join
   * only after it has deleted its records before `logStart`, because it may be the next leader.
   */
  maintainIsr(nowMs: number, lagMaxMs: number, liveEpoch: LiveBrokerEpoch, logStart = 0): IsrProposal | undefined {
    this.#discountIdleTime(nowMs, lagMaxMs);
    for (const follower of this.#followers.values()) follower.noteProgress(this.#durableEndOffset, nowMs);
    const isLagging = (id: number): boolean => this.#isLagging(id, nowMs, lagMaxMs);
    const { pending, committed } = this.isr;
    if (pending !== undefined) {
      const wrongJoiner = pending.members.some((id) => {
        return !committed.includes(id) && (isLagging(id) || this.#epochOf(id) !== pending.joinerEpochs.get(id));
      });
      return wrongJoiner ? this.isr.propose(committed) : undefined;
    }
    const current = committed.filter((id) => !isLagging(id));
    const withSpace = current.filter((id) => this.#followers.get(id)?.isFull !== true);
    const kept = withSpace.length >= this.#minInsyncReplicas ? withSpace : current;
    if (kept.length < committed.length) return this.isr.propose(kept);
    const joiners = this.#replicas.filter((id) => !committed.includes(id) && this.#mayJoin(id, liveEpoch, logStart));
    if (joiners.length === 0) return undefined;
    return this.isr.propose([...committed, ...joiners], new Map(joiners.map((id) => [id, this.#epochOf(id)])));
  }

  #epochOf(brokerId: number): number {
    return this.#followers.get(brokerId)?.brokerEpoch ?? 0;
  }

  /** A settled partition is not maintained, and the time until its next write must not count as lag. */
  #discountIdleTime(nowMs: number, lagMaxMs: number): void {
    const idleMs = nowMs - this.#maintainedAtMs;
    this.#maintainedAtMs = nowMs;
    if (idleMs < lagMaxMs / 2) return;
    for (const follower of this.#followers.values()) follower.discount(idleMs, nowMs);
  }

  #isLagging(brokerId: number, nowMs: number, lagMaxMs: number): boolean {
    return this.#followers.get(brokerId)?.isLagging(nowMs, lagMaxMs) === true;
  }

  #mayJoin(brokerId: number, liveEpoch: LiveBrokerEpoch, logStart: number): boolean {
    const needed = Math.max(this.#highWatermark, this.epochStartOffset);
    const follower = this.#followers.get(brokerId);
    return follower?.hasAll(needed, liveEpoch(brokerId)) === true && follower.startOffset >= logStart;
  }

  /**
   * Updates the followers to match the replicas. An in-sync replica keeps its state, because it cannot have been
   * removed since it joined the ISR. Any other replica keeps its state only if `isSeamless`.
   */
  #keepFollowers(nowMs: number, isSeamless = true): void {
    const others = this.#replicas.filter((id) => id !== this.localId);
    const accountOf = (id: number): FollowerAccount => {
      const known = this.#followers.get(id);
      const isInSync = this.isr.has(id);
      if (known !== undefined && (isSeamless || isInSync)) return known;
      return new FollowerAccount(this.#durableEndOffset, nowMs, isInSync ? 0 : this.isr.partitionEpoch);
    };
    this.#followers = new Map(others.map((id) => [id, accountOf(id)]));
    this.#followerIds = others;
  }

  #advance(): boolean {
    const input = {
      highWatermark: this.#highWatermark,
      durableEnds: this.isr.maximal.map((id) => this.durableEndOf(id)),
      isrSize: this.isr.committed.length,
      minInsyncReplicas: this.#minInsyncReplicas,
      epochStartOffset: this.epochStartOffset,
    };
    const before = this.#highWatermark;
    const after = advanceHighWatermark(input);
    assert(
      after <= this.#durableEndOffset || after === before,
      `watermark ${after} is above durable end ${this.#durableEndOffset}`,
    );
    this.#highWatermark = after;
    const wasServable = this.#servable;
    this.#servable ||= isWatermarkServable({ ...input, highWatermark: after });
    return after > before || this.#servable !== wasServable;
  }

  #isrText(): string {
    const { committed } = this.isr;
    return `${committed.length} in-sync replicas (${committed.join(', ')}), min.insync.replicas is ${this.#minInsyncReplicas}`;
  }
}
