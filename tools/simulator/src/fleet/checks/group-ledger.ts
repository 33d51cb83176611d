/**
 * Records the responses to a group's members, and checks that:
 * - A partition has one owner until that member confirms that it has stopped or its session expires.
 * - Committed offsets are never lost, never move backward, and were committed by some member.
 * - No member commits for a partition that another has since been assigned.
 * - No member is removed while its heartbeats arrive.
 * - Every record that is readable at the end was delivered to some member at least once.
 *
 * `instances.ts` covers static members.
 */
import type { Counts } from '../../counts.ts';
import { graceMs } from '../clients/suspicions.ts';
import { type FleetWorld, type PartitionId, partitionName } from '../world.ts';
import { Instances } from './instances.ts';

export interface MemberRef {
  readonly memberId: string;
  readonly memberEpoch: number;
}

/** Allows for a coordinator whose clock runs fast. */
const clockMargin = 0.95;

interface Owned {
  /** The members that believe they own the partition. A static member's instance keeps it even while it is dead. */
  readonly readers: Set<string>;
  /** The member that was most recently assigned the partition, with its epoch at that time. */
  newest: MemberRef;
  committed: number;
  /** The highest offset that any member has tried to commit. */
  asked: number;
  readonly handled: Set<number>;
  /** Incremented when an offset reset starts and when it ends. While it is odd, the committed offset is unknown. */
  moves: number;
}

export class GroupLedger {
  readonly #world: FleetWorld;
  readonly #places = new Map<string, Owned>();
  /** When each member sent its last successful request. */
  readonly #heardMs = new Map<string, number>();
  readonly #epochs = new Map<number, string>();
  readonly #instances = new Instances();
  /** The members that have not left or been rejected, with the time of their first response. */
  readonly #present = new Map<string, number>();
  readonly #suspects = new Set<string>();
  #newestMemberId = '';
  #answeredCommits = 0;

  constructor(world: FleetWorld) {
    this.#world = world;
  }

  get answeredCommits(): number {
    return this.#answeredCommits;
  }

  get #counts(): Counts {
    return this.#world.counts;
  }

  /** Records a JoinGroup. `instanceId` is empty for a dynamic member. Call `answered` with the full assignment. */
  joins(memberId: string, instanceId: string): { readonly answered: (assignment: readonly PartitionId[]) => void } {
    this.#newestMemberId = memberId;
    const joining = this.#instances.joins(memberId, instanceId, this.#nowMs);
    // The previous incarnation's partitions are now free, unless they are assigned to this one.
    for (const { readers } of this.#places.values()) readers.delete(instanceId);
    return {
      answered: (assignment) => {
        joining.answered(this.#nowMs);
        const missing = this.#instances.missing(memberId, assignment, this.#nowMs - this.#sessionMs);
        if (missing === undefined) return;
        this.#counts.add('static members that came back in time');
        if (missing.length === 0) return;
        this.#fail('a static member that comes back has its partitions', `${memberId}: not ${missing}`);
      },
    };
  }

  heard({ memberId, memberEpoch }: MemberRef, sentMs: number): void {
    for (const name of [memberId, this.#instances.nameOf(memberId)]) this.#heardMs.set(name, sentMs);
    if (!this.#present.has(memberId)) this.#present.set(memberId, this.#nowMs);
    const successor = this.#instances.successorOf(memberId, sentMs);
    if (successor !== undefined) this.#fail('an instance has one member', `${memberId}, after ${successor} had joined`);
    const known = this.#epochs.get(memberEpoch) ?? memberId;
    this.#epochs.set(memberEpoch, memberId);
    if (known !== memberId)
      this.#fail('a member epoch belongs to one member', `${memberEpoch}: ${known} and ${memberId}`);
  }

  /** Called when a member learns that it was assigned a partition. */
  granted(member: MemberRef, place: PartitionId): void {
    const owned = this.#of(place);
    // A response is stale if it was delayed past the session timeout, or if its member has since been replaced.
    const isReplaced = this.#instances.mayBeReplaced(member.memberId);
    const others = this.#isAlive(member.memberId) && !isReplaced ? owned.readers : [];
    const name = this.#instances.nameOf(member.memberId);
    for (const other of others) {
      if (other === name || !this.#isAlive(other)) continue;
      this.#fail('a partition has one reader of its group', `${partitionName(place)}: ${other} and ${member.memberId}`);
    }
    this.#counts.add('partitions given to members');
    this.#world.trace.note(`${member.memberId} gets ${partitionName(place)}`, [member.memberEpoch]);
    if (!isReplaced) owned.readers.add(name);
    if (member.memberEpoch > owned.newest.memberEpoch) owned.newest = member;
  }

  /** Called when a member stops reading a partition. */
  released(memberId: string, place: PartitionId): void {
    this.#of(place).readers.delete(this.#instances.nameOf(memberId));
  }

  /** Called when a member dies. A static member keeps `places` until it returns or its session expires. */
  died(memberId: string, places: readonly PartitionId[]): void {
    const name = this.#instances.nameOf(memberId);
    if (name === memberId) return;
    this.#instances.died(memberId, { places, heardMs: this.#heardMs.get(name) ?? 0 });
    for (const place of places) this.#of(place).readers.add(name);
  }

  /** Called when a member is reported as disconnected, which must not affect a static one. */
  suspected(memberId: string): void {
    if (this.#instances.nameOf(memberId) === memberId) this.#suspects.add(memberId);
  }

  /** Called when a member leaves or is rejected. */
  gone(memberId: string): void {
    this.#present.delete(memberId);
  }

  /** Called when a member receives UNKNOWN_MEMBER. */
  removed(memberId: string, reason: string): void {
    this.#counts.add('members removed');
    if (this.#instances.mayBeReplaced(memberId)) this.#counts.add('members replaced');
    else if (this.#isAlive(memberId)) this.#fail('no live member is removed', reason);
  }

  /** Records a commit request. Call `answered` with the resulting committed offset. */
  commits(member: MemberRef, place: PartitionId, offset: number): { readonly answered: (offset: number) => void } {
    const owned = this.#of(place);
    const { newest, moves } = owned;
    owned.asked = Math.max(owned.asked, offset);
    return {
      answered: (committed) => {
        this.#world.trace.note(`${member.memberId} commits ${partitionName(place)}`, [offset, committed]);
        this.#counts.add('offsets committed');
        this.#answeredCommits++;
        if (owned.moves === moves) owned.committed = Math.max(owned.committed, committed);
        if (newest.memberId === member.memberId || newest.memberEpoch <= member.memberEpoch) return;
        const text = `${partitionName(place)}: ${member.memberId} in epoch ${member.memberEpoch}, after ${newest.memberId} got it in ${newest.memberEpoch}`;
        this.#fail('only the owner of a partition commits for it', text);
      },
    };
  }

  /** Records the current committed offset of a group whose members commit without informing the ledger. */
  stands(place: PartitionId, offset: number): void {
    const owned = this.#of(place);
    const text = `${partitionName(place)}: ${offset}, after ${owned.committed}`;
    if (offset < owned.committed) this.#fail('no committed offset is lost', text);
    owned.committed = offset;
  }

  /** Records a request for the committed offset. */
  asks(place: PartitionId): { readonly answered: (offset: number) => void } {
    const owned = this.#of(place);
    const { committed, moves } = owned;
    return {
      answered: (offset) => {
        const name = partitionName(place);
        this.#world.trace.note(`goes on with ${name}`, [offset]);
        if (owned.moves !== moves || moves % 2 === 1) return;
        if (offset < committed) this.#fail('no committed offset is lost', `${name}: ${offset}, after ${committed}`);
        if (offset > owned.asked)
          this.#fail('a committed offset was asked for', `${name}: ${offset} of ${owned.asked}`);
        // This is the only evidence of a commit whose response was lost.
        owned.committed = Math.max(owned.committed, offset);
      },
    };
  }

  /** Records an operator's offset reset, which must be rejected while the group has members. */
  resets(place: PartitionId): { readonly answered: (offset: number) => void } {
    const owned = this.#of(place);
    const beganMs = this.#nowMs;
    owned.moves += 1 - (owned.moves % 2);
    return {
      answered: (offset) => {
        this.#world.trace.note(`${partitionName(place)} is reset`, [owned.committed, offset]);
        this.#counts.add(offset < owned.committed ? 'offsets set back' : 'offsets set forward');
        const member = [...this.#present.keys()].find((memberId) => this.#isMember(memberId, beganMs));
        if (member !== undefined) this.#fail('offsets are reset while the group has no members', member);
        // Skipped records need not be delivered, and rewound ones must be delivered again.
        for (let skipped = owned.committed; skipped < offset; skipped++) owned.handled.add(skipped);
        for (const each of owned.handled) if (each >= offset) owned.handled.delete(each);
        owned.committed = offset;
        owned.asked = Math.max(owned.asked, offset);
        owned.moves++;
      },
    };
  }

  handled(place: PartitionId, offsets: readonly number[]): void {
    const { handled } = this.#of(place);
    this.#world.trace.note(`got of ${partitionName(place)}`, offsets);
    for (const offset of offsets) handled.add(offset);
    this.#counts.add('records that members got', offsets.length);
  }

  /**
   * Describes the group's remaining lag on the readable `offsets`, or returns undefined if there is none. Fails the run
   * if the group has skipped a record.
   */
  wants(place: PartitionId, offsets: readonly number[]): string | undefined {
    const { committed, handled } = this.#of(place);
    const missed = offsets.find((offset) => offset < committed && !handled.has(offset));
    const text = `${partitionName(place)}: ${missed}, committed up to ${committed}`;
    if (missed !== undefined) this.#fail('members get every record at least once', text);
    const last = offsets.at(-1) ?? -1;
    return last < committed
      ? undefined
      : `${partitionName(place)} is committed up to ${committed}, ${last} can be read`;
  }

  /** Whether it has certainly been a member since before `sinceMs`. */
  #isMember(memberId: string, sinceMs: number): boolean {
    const joinedMs = this.#present.get(memberId) ?? Number.POSITIVE_INFINITY;
    return joinedMs < sinceMs && this.#isAlive(memberId) && !this.#instances.mayBeReplaced(memberId);
  }

  /** `name` is a member ID or an instance ID. */
  #isAlive(name: string): boolean {
    const isAlone = this.#world.seed.groupMembers === 1 && name === this.#newestMemberId;
    const limitMs = this.#suspects.has(name) && !isAlone ? graceMs * clockMargin : this.#sessionMs;
    return this.#nowMs - (this.#heardMs.get(name) ?? Number.NEGATIVE_INFINITY) < limitMs;
  }

  get #nowMs(): number {
    return this.#world.scheduler.time.nowMs;
  }

  /** The minimum time for which a silent member stays in the group. */
  get #sessionMs(): number {
    return this.#world.seed.groupSessionMs * clockMargin;
  }

  #of(place: PartitionId): Owned {
    const name = partitionName(place);
    const nobody = { memberId: '', memberEpoch: 0 };
    const known = this.#places.get(name) ?? {
      readers: new Set<string>(),
      newest: nobody,
      committed: 0,
      asked: 0,
      handled: new Set<number>(),
      moves: 0,
    };
    this.#places.set(name, known);
    return known;
  }

  #fail(name: string, text: string): void {
    this.#world.fail('safety', name, text);
  }
}
