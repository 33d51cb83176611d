/**
 * Tracks the partitions that a group member reads in its subscription, how much of each it has been sent and has committed, and
 * those that are being revoked.
 *
 * A revoked partition is no longer read. The member keeps it for the release delay, and then until it has committed what it was sent or
 * its time is over, so that the next owner repeats nothing. The member is never late for the coordinator's own deadline for that reason.
 */
import { assert, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import { DeliveryWindow } from './delivery-window.ts';

export interface MemberRules {
  /** The request's `release_delay`, if it has one. */
  readonly releaseDelayMs: number | undefined;
  /** False for a live feed, which usually commits nothing. */
  readonly expectsCommits: boolean;
  /** The request's `max_uncommitted`, if it has one. Such a member is certain to commit. */
  readonly uncommittedMax?: number | undefined;
}

export interface AssignmentChange {
  /** The partitions that the member must stop reading. */
  readonly gone: readonly TopicPartitionName[];
  /** The partitions to start reading once their start offsets are known. See `begin`. */
  readonly added: readonly TopicPartitionName[];
}

export interface PartitionOffset extends TopicPartitionName {
  readonly offset: number;
}

export interface PartitionStart extends PartitionOffset {
  /** Whether an earlier stream may have delivered the first record too. Default false. */
  readonly mayRepeat?: boolean;
}

interface Held {
  readonly target: TopicPartitionName;
  readonly topicId: string;
  readonly start: PartitionStart;
  /** The offset after the last record that was sent, or else the start offset. */
  sent: number;
  /** This never exceeds `sent`. */
  committed: number;
}

interface Revoked {
  readonly held: Held;
  readonly atMs: number;
  readonly deadlineMs: number;
}

const releaseDelayMs = 1_000;
/** How long a rebalance waits for a member that has not committed on this stream, and perhaps never will. */
const firstCommitMs = 10_000;

export class MemberPartitions {
  readonly #rules: MemberRules;
  readonly #window: DeliveryWindow;
  readonly #reading = new Map<string, Held>();
  readonly #revoked = new Map<string, Revoked>();
  /** The sum of `sent - committed` over both maps. */
  #uncommitted = 0;

  constructor(rules: MemberRules) {
    this.#rules = rules;
    this.#window = new DeliveryWindow(rules.expectsCommits);
  }

  get reading(): TopicPartitionName[] {
    return Array.from(this.#reading.values(), ({ target }) => target);
  }

  /** The partitions in which the member has not committed all that it was sent. */
  get uncommitted(): TopicPartitionName[] {
    return this.#held.filter(({ sent, committed }) => committed < sent).map(({ target }) => target);
  }

  get hasUncommitted(): boolean {
    return this.#uncommitted > 0;
  }

  /** Whether the member has as many uncommitted offsets as it has allowed. */
  get isAtLimit(): boolean {
    return this.#uncommitted >= (this.#rules.uncommittedMax ?? Number.POSITIVE_INFINITY);
  }

  /** False for a live feed that has never committed. */
  get isCommitting(): boolean {
    return this.#rules.expectsCommits || this.#rules.uncommittedMax !== undefined || this.#window.hasCommitted;
  }

  /** Where the stream started in each partition that the member holds. */
  get starts(): PartitionStart[] {
    return this.#held.map(({ start }) => start);
  }

  /** Whether an earlier stream may have delivered these records too, and the member has committed nothing on this one. */
  get isRepeating(): boolean {
    return !this.#window.hasCommitted && this.#held.some(({ start }) => start.mayRepeat);
  }

  get isRevoking(): boolean {
    return this.#revoked.size > 0;
  }

  /** See `DeliveryWindow.waitingSinceMs`. */
  get waitingSinceMs(): number {
    return this.#window.waitingSinceMs;
  }

  /** The time at which the next revoked partition is released unless the member commits, or Infinity if there is none. */
  get nextReleaseMs(): number {
    return Math.min(...Array.from(this.#revoked.values(), (revoked) => this.#releaseMsOf(revoked)));
  }

  /** Returns the partitions to report to the coordinator as owned, after releasing those that are due. */
  ownedAt(nowMs: number): TopicPartitionName[] {
    for (const [key, revoked] of this.#revoked) if (this.#releaseMsOf(revoked) <= nowMs) this.#forget(key);
    return this.#held.map(({ target }) => target);
  }

  /** Applies a new assignment, which lists every partition that the member may read. It must release the others by `deadlineMs`. */
  assign(assignment: readonly TopicPartitionName[], nowMs: number, deadlineMs: number): AssignmentChange {
    const assigned = new Set(assignment.map(keyOf));
    const gone = [...this.#reading].filter(([key]) => !assigned.has(key));
    for (const [key, held] of gone) {
      this.#reading.delete(key);
      this.#revoked.set(key, { held, atMs: nowMs, deadlineMs });
    }
    const added = assignment.filter((target) => !this.#reading.has(keyOf(target)));
    return { gone: gone.map(([, { target }]) => target), added };
  }

  /** Marks partitions as no longer being read. They count as released, so the coordinator assigns them again. */
  end(targets: readonly TopicPartitionName[]): void {
    for (const target of targets) this.#forget(keyOf(target));
  }

  /** Releases the revoked partitions of deleted topics, which nobody can commit. */
  releaseDeleted(topicIdOf: (topic: string) => string | undefined): void {
    for (const [key, { held }] of this.#revoked) if (topicIdOf(held.target.topic) !== held.topicId) this.#forget(key);
  }

  /**
   * Marks a partition as being read, and returns where to start: at the group's offset, unless the member has been sent more before a
   * revocation that was withdrawn. An assigned partition that is not passed here counts as released, so the coordinator assigns it again.
   */
  begin(start: PartitionStart, topicId: string): number {
    const { topic, partition, offset } = start;
    const key = keyOf({ topic, partition });
    if (this.#heldOf(key)?.topicId !== topicId) this.#forget(key);
    const held = this.#heldOf(key) ?? { target: { topic, partition }, topicId, start, sent: offset, committed: offset };
    this.#revoked.delete(key);
    this.#reading.set(key, held);
    return Math.max(offset, held.sent);
  }

  /** Returns the offset below which no record must be sent, or undefined if the partition is not being read. */
  sentOf(target: TopicPartitionName): number | undefined {
    return this.#reading.get(keyOf(target))?.sent;
  }

  /** Whether the next record must be sent alone, so that the coordinator can recognize a second commit of it. */
  isAtRepeat(target: TopicPartitionName): boolean {
    const held = this.#reading.get(keyOf(target));
    return held?.start.mayRepeat === true && held.sent === held.start.offset;
  }

  /** See `DeliveryWindow.allowance`. */
  allowance(backlog: number, nowMs: number): number {
    const { uncommittedMax = Number.POSITIVE_INFINITY } = this.#rules;
    const left = Math.max(0, uncommittedMax - this.#uncommitted);
    return Math.min(left, this.#window.allowance(this.#uncommitted, backlog, nowMs));
  }

  /** `offset` is the one after the last record that was sent. */
  noteSent({ offset, ...target }: PartitionOffset, nowMs: number): void {
    const held = this.#reading.get(keyOf(target));
    assert(held !== undefined && offset > held.sent, 'a member gets only new records of the partitions that it reads');
    if (this.#uncommitted === 0) this.#window.startWaiting(nowMs);
    this.#uncommitted += offset - held.sent;
    held.sent = offset;
  }

  noteCommitted(offsets: readonly PartitionOffset[], nowMs: number): void {
    const before = this.#uncommitted;
    for (const { offset, ...target } of offsets) {
      const held = this.#heldOf(keyOf(target));
      if (held === undefined || offset <= held.committed) continue;
      const committed = Math.min(offset, held.sent);
      this.#uncommitted -= committed - held.committed;
      held.committed = committed;
    }
    if (this.#uncommitted < before) this.#window.noteCommit(before - this.#uncommitted, this.#uncommitted, nowMs);
  }

  get #held(): Held[] {
    return [...this.#reading.values(), ...Array.from(this.#revoked.values(), ({ held }) => held)];
  }

  #heldOf(key: string): Held | undefined {
    return this.#reading.get(key) ?? this.#revoked.get(key)?.held;
  }

  #forget(key: string): void {
    const held = this.#heldOf(key);
    if (held !== undefined) this.#uncommitted -= held.sent - held.committed;
    assert(this.#uncommitted >= 0, 'the sum covers every held partition');
    this.#reading.delete(key);
    this.#revoked.delete(key);
  }

  #releaseMsOf({ held, atMs, deadlineMs }: Revoked): number {
    const earliestMs = atMs + (this.#rules.releaseDelayMs ?? releaseDelayMs);
    if (held.committed === held.sent) return earliestMs;
    // While the member keeps committing, the response that revokes the partition is still waiting behind records.
    const sinceMs = this.#window.hasCommitted ? Math.max(atMs, this.#window.waitingSinceMs) : atMs;
    return Math.max(earliestMs, Math.min(deadlineMs, sinceMs + this.#silenceMaxMs));
  }

  /** How long the member may commit nothing before it loses a revoked partition. */
  get #silenceMaxMs(): number {
    if (this.#rules.releaseDelayMs !== undefined) return this.#rules.releaseDelayMs;
    if (this.#window.hasCommitted || this.#rules.uncommittedMax !== undefined) return Number.POSITIVE_INFINITY;
    return this.#rules.expectsCommits ? firstCommitMs : releaseDelayMs;
  }
}

function keyOf({ topic, partition }: TopicPartitionName): string {
  return formatTopicPartition(topic, partition);
}
