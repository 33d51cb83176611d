/**
 * Computes one change to a classic group without modifying the group. A rebalance passes two barriers:
 *
 *     stable --(a member joins, leaves or expires)--> joining --(all have joined)--> syncing --(the leader has
 *     assigned)--> stable
 *
 * Invariants: the generation increases exactly when a group passes the first barrier, and the selected protocol is one
 * that every member supports.
 *
 * Sources: Kafka's client-side assignment proposal, and KIP-345 for static members.
 */
import { awaitsTopics, withoutGroup } from '../baselines.ts';
import type { CallMoment } from '../requests.ts';
import type { ClassicHead, ClassicMember, Group, GroupHead, GroupRecord } from '../values.ts';

const newHead: ClassicHead = { phase: 'stable', generation: 0, protocolType: '', protocolName: '', leaderId: '' };

export class ClassicChange {
  readonly #group: Group;
  readonly #moment: CallMoment;
  readonly #members: Map<string, ClassicMember>;
  readonly #changed = new Set<string>();
  #head: GroupHead;

  /** Any members of `group` must be classic. */
  constructor(group: Group, moment: CallMoment) {
    this.#group = group;
    this.#moment = moment;
    this.#head = group.head;
    this.#members = new Map(group.members as ReadonlyMap<string, ClassicMember>);
  }

  get state(): ClassicHead {
    return this.#head.classic ?? newHead;
  }

  get members(): ReadonlyMap<string, ClassicMember> {
    return this.#members;
  }

  put(member: ClassicMember): void {
    this.#members.set(member.memberId, member);
    this.#changed.add(member.memberId);
  }

  remove(memberId: string): void {
    this.#members.delete(memberId);
    this.#changed.add(memberId);
  }

  update(state: Partial<ClassicHead>): void {
    const { isConsumer: _, ...head } = this.#head;
    this.#head = { ...head, classic: { ...this.state, ...state } };
  }

  /** Starts a rebalance unless one is in progress, and ends the first barrier if no member is missing. */
  rebalance(): void {
    if (this.#members.size === 0) {
      this.update({ phase: 'stable', protocolName: '', leaderId: '' });
      this.#head = { ...this.#head, partitionCounts: new Map(), emptySinceMs: this.#moment.wallMs };
      return;
    }
    if (this.state.phase !== 'joining') this.update({ phase: 'joining' });
    if (this.joined().length === this.#members.size) this.startGeneration();
  }

  /** Returns the members that have joined the generation that is being formed. */
  joined(): ClassicMember[] {
    return [...this.#members.values()].filter((member) => hasJoined(member, this.state));
  }

  /** At least one member must have joined. */
  startGeneration(): void {
    const { generation, leaderId } = this.state;
    const members = [...this.#members.values()];
    const joined = this.joined();
    const leader = joined.find(({ memberId }) => memberId === leaderId) ?? (joined[0] as ClassicMember);
    const protocolName = selectProtocol(members);
    this.update({ phase: 'syncing', generation: generation + 1, protocolName, leaderId: leader.memberId });
    const topics = new Set(members.flatMap((member) => member.topics));
    const counts = [...topics].map((topic) => [topic, this.#moment.topics(topic)?.partitionCount ?? 0] as const);
    this.#head = { ...this.#head, partitionCounts: new Map(counts), emptySinceMs: 0 };
  }

  /**
   * The head comes last. Only the assignments can be too large for one batch, and a coordinator that finds part of them
   * is still syncing, so it shows them to nobody.
   */
  records(): GroupRecord[] {
    const { groupId, head, offsets, staged } = this.#group;
    const records = [...this.#changed].map((memberId): GroupRecord => {
      return { kind: 'member', groupId, memberId, value: this.#members.get(memberId) };
    });
    const isGone = this.#members.size + offsets.size + staged.size === 0 && !awaitsTopics(this.#group);
    if (isGone) return [...records, ...withoutGroup(this.#group)];
    return this.#head === head ? records : [...records, { kind: 'group', groupId, value: this.#head }];
  }
}

export function hasJoined({ classic }: ClassicMember, { generation }: ClassicHead): boolean {
  return classic.joinedGeneration > generation;
}

export function metadataOf({ classic }: ClassicMember, protocolName: string): Uint8Array | undefined {
  return classic.protocols.find(({ name }) => name === protocolName)?.metadata;
}

/** Returns those of the names that all of these members support. */
export function commonProtocols(names: readonly string[], members: readonly ClassicMember[]): string[] {
  return names.filter((name) => members.every((member) => metadataOf(member, name) !== undefined));
}

/** Each member votes for the first of its protocols that all support. A tie goes to the first by name. */
function selectProtocol(members: readonly ClassicMember[]): string {
  const namesOf = ({ classic }: ClassicMember): string[] => classic.protocols.map(({ name }) => name);
  const candidates = new Set(commonProtocols(namesOf(members[0] as ClassicMember), members));
  const votes = Map.groupBy(members, (member) => namesOf(member).find((name) => candidates.has(name)) ?? '');
  const [first] = [...votes].sort(([a, forA], [b, forB]) => forB.length - forA.length || (a < b ? -1 : 1));
  return first?.[0] ?? '';
}
