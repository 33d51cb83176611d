/**
 * Records what the members of a Kafka group are told. For a classic group, it checks that:
 * - No commit is accepted that was sent after a later generation had begun.
 * - A generation includes no dynamic member that still works on the partitions of an earlier one.
 * - After the faults, all members are in one generation, which assigns each partition once.
 *
 * With `group.protocol=consumer`, each member has epochs of its own instead. No member may then be assigned a partition
 * that another still works on, and after the faults each partition has one owner.
 */
import { callsLastMs, type FleetWorld } from '../world.ts';

/** A member's part in one generation, from its SyncGroup response until it joins again. */
export interface Membership {
  readonly memberId: string;
  readonly generation: number;
  readonly partitions: readonly number[];
  /** When the latest successful heartbeat was sent. */
  confirmedMs: number;
}

/** What the checks know about a running member. */
export interface MemberState {
  membership: Membership | undefined;
  /** When it last sent a JoinGroup that had no definite outcome, and may still take effect. */
  abandonedJoinMs: number;
  /** It is waiting for an instance ID that another process uses, and may rightly wait forever. */
  readonly isStandby?: boolean;
}

/** Allows for a coordinator whose clock runs fast. */
const clockMargin = 0.95;

export class Generations {
  readonly members: Set<MemberState> = new Set();
  readonly #world: FleetWorld;
  #newest = 0;

  constructor(world: FleetWorld) {
    this.#world = world;
  }

  /** Notes a JoinGroup response. Only the leader's lists the members. */
  began(generation: number, dynamicMemberIds: readonly string[]): void {
    const { fail, scheduler } = this.#world;
    this.#newest = Math.max(this.#newest, generation);
    for (const { membership, abandonedJoinMs } of this.members) {
      if (membership === undefined || scheduler.time.nowMs - abandonedJoinMs < callsLastMs) continue;
      if (membership.generation >= generation || !dynamicMemberIds.includes(membership.memberId)) continue;
      const text = `generation ${generation} has ${membership.memberId}, which is still in ${membership.generation}`;
      fail('safety', 'a rebalance waits for its members', text);
    }
  }

  /** Notes an assignment in a ConsumerGroupHeartbeat response. */
  assigned(member: MemberState, assignment: Membership): void {
    const { fail, scheduler, seed, counts } = this.#world;
    const { nowMs } = scheduler.time;
    // A member loses its partitions unknowingly when its session ends, or when an abandoned join takes effect.
    const isCertain = ({ abandonedJoinMs }: MemberState, { confirmedMs }: Membership): boolean =>
      nowMs - confirmedMs < seed.groupSessionMs * clockMargin && nowMs - abandonedJoinMs >= callsLastMs;
    if (!isCertain(member, assignment)) return;
    counts.add('kafka: assignments checked for a second owner');
    for (const other of this.members) {
      const { membership } = other;
      if (other === member || membership === undefined || !isCertain(other, membership)) continue;
      const shared = assignment.partitions.filter((partition) => membership.partitions.includes(partition));
      if (shared.length === 0) continue;
      fail(
        'safety',
        'a partition has one reader of its group',
        `${shared}: ${membership.memberId} and ${assignment.memberId}`,
      );
    }
  }

  /** Call this before a commit is sent, and call the returned function if the commit is accepted. */
  commits({ memberId, generation }: Membership): () => void {
    const newest = this.#newest;
    return () => {
      if (generation >= newest) return;
      const text = `${memberId} committed in generation ${generation}, after ${newest} had begun`;
      this.#world.fail('safety', 'a stale generation cannot commit', text);
    };
  }

  /** Returns why the group has not been stable since `sinceMs`, or undefined if it has. */
  wants(sinceMs: number, membersMin: number): string | undefined {
    const memberships = [...this.members].filter(({ isStandby }) => !isStandby).map(({ membership }) => membership);
    const isCurrent = memberships.every(
      (each) => each !== undefined && each.generation >= this.#newest && each.confirmedMs >= sinceMs,
    );
    const assigned = memberships.flatMap((each) => each?.partitions ?? []);
    const isComplete = assigned.length === this.#world.seed.partitions && new Set(assigned).size === assigned.length;
    return isCurrent && isComplete && memberships.length >= membersMin ? undefined : JSON.stringify(memberships);
  }
}
