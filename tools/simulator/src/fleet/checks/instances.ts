/**
 * Static members, as their group's ledger sees them. An instance ID has one member, the last to join, and its
 * predecessor is rejected from then on. A member that returns before its session expires gets its partitions back
 * immediately, unless others have joined meanwhile.
 */
import { callsLastMs, type PartitionId, partitionName } from '../world.ts';

interface Joining {
  readonly memberId: string;
  /** Empty for a dynamic member. */
  readonly instanceId: string;
  readonly sentMs: number;
  /** The latest time at which the join may take effect. */
  untilMs: number;
  isAnswered: boolean;
}

/** A member's assignment when its process died. */
interface Kept {
  readonly places: readonly PartitionId[];
  /** When the member sent its last successful request. */
  readonly heardMs: number;
}

export class Instances {
  readonly #joinings: Joining[] = [];
  readonly #kept = new Map<string, Kept>();

  /** Records a JoinGroup request. Call `answered` when its response arrives. */
  joins(memberId: string, instanceId: string, nowMs: number): { readonly answered: (nowMs: number) => void } {
    const untilMs = nowMs + callsLastMs;
    const joining: Joining = { memberId, instanceId, sentMs: nowMs, untilMs, isAnswered: false };
    this.#joinings.push(joining);
    return { answered: (atMs) => Object.assign(joining, { untilMs: atMs, isAnswered: true }) };
  }

  died(memberId: string, kept: Kept): void {
    this.#kept.set(this.nameOf(memberId), kept);
  }

  /** The owner of the member's partitions: its instance, unless a newer member has joined with that instance ID. */
  nameOf(memberId: string): string {
    const { instanceId = '' } = this.#joiningOf(memberId) ?? {};
    const newest = this.#joinings.findLast((each) => each.instanceId === instanceId);
    return instanceId !== '' && newest?.memberId === memberId ? instanceId : memberId;
  }

  /** Whether another member may have joined later with the same instance ID. */
  mayBeReplaced(memberId: string): boolean {
    const own = this.#joiningOf(memberId);
    return own !== undefined && this.#othersOf(own).some(({ untilMs }) => untilMs > own.sentMs);
  }

  /** The member, if any, that had certainly replaced this one before `sentMs`. */
  successorOf(memberId: string, sentMs: number): string | undefined {
    const own = this.#joiningOf(memberId);
    if (own?.isAnswered !== true) return undefined;
    const successor = this.#othersOf(own).find((other) => {
      return other.isAnswered && other.sentMs > own.untilMs && other.untilMs < sentMs;
    });
    return successor?.memberId;
  }

  /**
   * Returns the partitions that a returning member did not get back, or undefined if they may legitimately have been
   * reassigned. A member that has been silent since `sinceMs` may have expired.
   */
  missing(memberId: string, assignment: readonly PartitionId[], sinceMs: number): readonly string[] | undefined {
    const name = this.nameOf(memberId);
    const kept = this.#kept.get(name);
    this.#kept.delete(name);
    if (kept === undefined || kept.heardMs < sinceMs) return undefined;
    const others = this.#joinings.filter(({ instanceId }) => instanceId !== name);
    if (others.some(({ untilMs }) => untilMs >= kept.heardMs)) return undefined;
    const given = new Set(assignment.map(partitionName));
    return kept.places.map(partitionName).filter((place) => !given.has(place));
  }

  #joiningOf(memberId: string): Joining | undefined {
    return this.#joinings.find((each) => each.memberId === memberId);
  }

  #othersOf({ memberId, instanceId }: Joining): readonly Joining[] {
    if (instanceId === '') return [];
    return this.#joinings.filter((each) => each.instanceId === instanceId && each.memberId !== memberId);
  }
}
