/**
 * Combines the heartbeats of the group members that wait at this gateway into one KeepMembers call per broker and interval.
 * The call is the gateway's own, so whoever adds a member must have authorized it.
 *
 * It only ever confirms that nothing has changed. After anything else, including a failure, the member is woken to send its
 * own heartbeat. So it has no retries, backoff or condition of its own.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { IdleMemberService } from '@fleetmq/gen/broker/idle_members';
import { groupsTopic, partitionOfId } from '@fleetmq/metadata';
import { chunksOf, concatBytes, isDomainError } from '@fleetmq/shared';
import type { Leader } from '../../domain/locate.ts';
import { encodeIdleMember, type IdleMemberName } from '../../wire/messages/idle-members.ts';
import type { Upstreams } from '../routing/upstreams.ts';

export interface IdleMember extends IdleMemberName {
  /** Its session was extended no earlier than this monotonic time. */
  readonly onKept: (sentAtMs: number) => void;
  readonly onLeft: () => void;
  readonly wake: () => void;
}

interface Entry {
  readonly member: IdleMember;
  /** The partition of `__groups`. */
  readonly partition: number;
  readonly bytes: Uint8Array;
}

const { keepMembers } = IdleMemberService.method;
const membersPerCallMax = 1_000;
const callMs = 2_000;

export class IdleMembers {
  /** The interval that brokers ask of a member that is not in a rebalance. Undefined until one has responded. */
  heartbeatMs: number | undefined;
  readonly #upstreams: Upstreams;
  /** By interval. Each member is a Pull in flight, so the listener's limits bound their number. */
  readonly #rounds = new Map<number, Set<Entry>>();

  constructor(upstreams: Upstreams) {
    this.#upstreams = upstreams;
  }

  /** Includes the member in every round from the next, which is at most `intervalMs` away. Returns its removal. */
  add(member: IdleMember, intervalMs: number): () => void {
    const partitionCount = this.#upstreams.image.topicByName(groupsTopic)?.partitionCount ?? 1;
    const partition = partitionOfId(member.groupId, partitionCount);
    const entry = { member, partition, bytes: encodeIdleMember(member, partition) };
    const known = this.#rounds.get(intervalMs);
    const members = (known ?? new Set<Entry>()).add(entry);
    if (known === undefined) {
      this.#rounds.set(intervalMs, members);
      void this.#run(members, intervalMs);
    }
    return () => members.delete(entry);
  }

  /** A call that is still waiting with the same cursor must not take the member's absence for a timeout, and join again. */
  noteLeaving(memberId: string): void {
    for (const members of this.#rounds.values()) {
      for (const { member } of members) if (member.memberId === memberId) member.onLeft();
    }
  }

  async #run(members: ReadonlySet<Entry>, intervalMs: number): Promise<void> {
    const upstreams = this.#upstreams;
    for (;;) {
      await upstreams.pause(intervalMs, upstreams.stopped);
      if (members.size === 0 || upstreams.stopped.aborted) break;
      this.#sendAll(members);
    }
    this.#rounds.delete(intervalMs);
  }

  /** A slow broker holds up neither the others nor the next round. */
  #sendAll(members: ReadonlySet<Entry>): void {
    const shares = new Map<string, { readonly leader: Leader; readonly members: Entry[] }>();
    for (const [partition, entries] of Map.groupBy(members, (entry) => entry.partition)) {
      const location = this.#upstreams.locate({ topic: groupsTopic, partition });
      if (location.kind !== 'leader') {
        for (const { member } of entries) member.wake();
        continue;
      }
      const { leader } = location;
      const share = shares.getOrInsertComputed(leader.url, () => ({ leader, members: [] }));
      for (const entry of entries) share.members.push(entry);
    }
    for (const share of shares.values()) {
      for (const some of chunksOf(share.members, membersPerCallMax)) void this.#send(share.leader, some);
    }
  }

  async #send(leader: Leader, members: readonly Entry[]): Promise<void> {
    const upstreams = this.#upstreams;
    const sentAtMs = upstreams.clock.monotonicMs();
    const request = concatBytes(members.map(({ bytes }) => bytes));
    let kept: readonly boolean[] = [];
    try {
      const options = { signal: upstreams.stopped, timeoutMs: callMs };
      const message = fromBinary(
        keepMembers.output,
        await upstreams.transportTo(leader).rawUnary(keepMembers, request, options),
      );
      kept = message.kept;
      this.heartbeatMs = message.heartbeatMs;
    } catch (error) {
      if (!isDomainError(error) && !upstreams.stopped.aborted) throw error;
    }
    for (const [index, { member }] of members.entries()) {
      if (kept[index]) member.onKept(sentAtMs);
      else member.wake();
    }
  }
}
