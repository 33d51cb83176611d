/**
 * Computes one change to a group's members without modifying the group. It takes effect when all of its records are
 * applied.
 *
 * A partition moves in two steps (KIP-848). It is first revoked from its old owner, and the new owner gets it only
 * after the old one has confirmed, left or expired. Members whose partitions do not move are unaffected.
 *
 * Invariants: no partition is held by two members, and a member's epoch increases whenever it gains or releases a
 * partition.
 */
import type { TopicPartitionName } from '@fleetmq/shared';
import { assignPartitions } from './assign.ts';
import { awaitsTopics, changedBaselines, withoutGroup } from './baselines.ts';
import type { CallMoment } from './requests.ts';
import { subscribedBy } from './subscriptions.ts';
import type {
  Assignor,
  Baseline,
  Group,
  GroupHead,
  GroupRecord,
  HeldPartition,
  Member,
  PartitionSet,
} from './values.ts';

export class GroupChange {
  readonly #group: Group;
  readonly #members: Map<string, Member>;
  readonly #changed = new Set<string>();
  #head: GroupHead;
  #baselines: ReadonlyMap<string, Baseline> = new Map();

  constructor(group: Group) {
    this.#group = group;
    this.#head = group.head;
    this.#members = new Map(group.members);
  }

  member(memberId: string): Member | undefined {
    return this.#members.get(memberId);
  }

  put(member: Member): void {
    this.#members.set(member.memberId, member);
    this.#changed.add(member.memberId);
  }

  remove(memberId: string): void {
    this.#members.delete(memberId);
    this.#changed.add(memberId);
  }

  /** Recomputes the target assignment from the current topics. This does not change what members hold. */
  assign(moment: CallMoment): void {
    const members = [...this.#members.values()];
    const subscribers = members.map((member) => ({ ...member, topics: subscribedBy(member, moment) }));
    const partitionCounts = new Map<string, number>();
    for (const topics of new Set(subscribers.map((subscriber) => subscriber.topics))) {
      for (const topic of topics) {
        const view = moment.topics(topic);
        if (view !== undefined) partitionCounts.set(topic, view.partitionCount);
      }
    }
    const emptySinceMs = members.length === 0 ? moment.wallMs : 0;
    // The protocol type describes the latest members, which are no longer classic.
    const classic = this.#head.classic && { ...this.#head.classic, protocolType: '' };
    const { isConsumer: wasConsumer, ...head } = this.#head;
    const isConsumer = members.length === 0 ? wasConsumer : members[0]?.consumer !== undefined;
    this.#head = {
      ...head,
      partitionCounts,
      emptySinceMs,
      ...(classic && { classic }),
      ...(isConsumer && { isConsumer }),
    };
    // Kafka clients decide for themselves where to start in a new partition.
    if (!isConsumer) this.#baselines = changedBaselines(this.#group, subscribers, moment);
    const targets = assignPartitions(wantedAssignor(members), subscribers, partitionCounts, moment.rackOf);
    for (const member of members) {
      const target = targets.get(member.memberId) ?? new Map();
      if (!hasSameKeys(member.target, target)) this.put({ ...member, target });
    }
  }

  /**
   * Removes the partitions that the member has released, and grants it those of its target that no other member holds.
   * A partition can be released and granted in the same step. It then gets a new epoch, so that a delayed heartbeat
   * that omits it cannot release it again. `shownEpoch` is the epoch that the member sent.
   */
  reconcile(member: Member, hasLetGo: (held: HeldPartition) => boolean, shownEpoch: number): void {
    const { memberId, held: before, target } = member;
    const kept = new Map([...before].filter(([, held]) => !hasLetGo(held)));
    const wanted = [...target].filter(([key]) => !kept.has(key));
    const gained = this.#freeOf(wanted, memberId);
    if (kept.size === before.size && gained.length === 0) return;
    const sinceEpoch = this.#nextEpoch();
    const held = new Map(kept);
    for (const [key, partition] of gained) held.set(key, { ...partition, sinceEpoch });
    this.put({ ...member, epoch: sinceEpoch, knownEpoch: shownEpoch, held });
  }

  /**
   * Restarts a member that has rejoined. It is treated as having released everything, and its older epochs are fenced.
   */
  restart(member: Member): void {
    const epoch = this.#nextEpoch();
    const held = new Map<string, HeldPartition>();
    for (const [key, partition] of member.held) {
      if (member.target.has(key)) held.set(key, { ...partition, sinceEpoch: epoch });
    }
    const wanted = [...member.target].filter(([key]) => !held.has(key));
    for (const [key, partition] of this.#freeOf(wanted, member.memberId)) {
      held.set(key, { ...partition, sinceEpoch: epoch });
    }
    this.put({ ...member, epoch, knownEpoch: epoch, held });
  }

  /** Returns the records that must be stored before any response is sent. */
  records(): GroupRecord[] {
    const { groupId, head, offsets, members, staged } = this.#group;
    const records = [...this.#baselines].map(
      ([name, value]): GroupRecord => ({ kind: 'baseline', groupId, name, value }),
    );
    for (const memberId of this.#changed) {
      const value = this.#members.get(memberId);
      if (value !== undefined || members.has(memberId)) records.push({ kind: 'member', groupId, memberId, value });
    }
    // Staged offsets carry member epochs too, so they keep the group alive: later members must get higher epochs.
    const isGone = this.#members.size + offsets.size + staged.size === 0 && !awaitsTopics(this.#group);
    if (isGone) return [...records, ...withoutGroup(this.#group)];
    if (this.#head === head) return records;
    // The first head has no partition counts, so a coordinator that takes over after a partial write recomputes the
    // targets. It already has the new epoch, so no epoch is issued twice.
    const begun: GroupHead = { ...this.#head, partitionCounts: new Map() };
    return [{ kind: 'group', groupId, value: begun }, ...records, { kind: 'group', groupId, value: this.#head }];
  }

  #nextEpoch(): number {
    const epoch = this.#head.epoch + 1;
    this.#head = { ...this.#head, epoch };
    return epoch;
  }

  /** Returns those of the wanted partitions that no member other than `memberId` holds. */
  #freeOf(wanted: readonly [string, TopicPartitionName][], memberId?: string): readonly [string, TopicPartitionName][] {
    if (wanted.length === 0) return wanted;
    const taken = new Set<string>();
    for (const member of this.#members.values()) {
      if (member.memberId === memberId) continue;
      for (const key of member.held.keys()) taken.add(key);
    }
    return wanted.filter(([key]) => !taken.has(key));
  }
}

export function withoutMembers(group: Group, memberIds: readonly string[], moment: CallMoment): GroupRecord[] {
  const change = new GroupChange(group);
  for (const memberId of memberIds) change.remove(memberId);
  change.assign(moment);
  return change.records();
}

/** Returns the assignor that most members request. A tie goes to the first by name. */
export function wantedAssignor(members: readonly Member[]): Assignor {
  const votes = new Map<Assignor, number>();
  for (const { assignor, consumer } of members) {
    if (consumer?.namesAssignor ?? true) votes.set(assignor, (votes.get(assignor) ?? 0) + 1);
  }
  const [first] = [...votes].toSorted(([a, votesOfA], [b, votesOfB]) => votesOfB - votesOfA || (a < b ? -1 : 1));
  return first?.[0] ?? 'uniform';
}

function hasSameKeys(a: PartitionSet, b: PartitionSet): boolean {
  return a.size === b.size && [...a.keys()].every((key) => b.has(key));
}
