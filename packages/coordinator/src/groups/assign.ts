/**
 * Computes a group's target assignment. Every partition of a subscribed topic goes to exactly one member that
 * subscribes to that topic.
 *
 * `uniform` and `sticky` are the same rule: members keep their partitions, unassigned ones go to the members with the
 * fewest, and partitions then move from members with more to members with fewer until no move improves the balance.
 * With equal subscriptions, no two members differ by more than one partition. `range` ignores the previous assignment
 * and hands out consecutive partitions in order of member ID.
 *
 * Racks break ties. Among the partitions that are unassigned or must move, a member gets those whose leader is in its
 * rack, as far as its share allows. No partition moves for rack affinity alone.
 */
import { formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import type { Assignor, Member, PartitionSet } from './values.ts';

type Subscriber = Pick<Member, 'memberId' | 'topics' | 'target'> & Partial<Pick<Member, 'instanceId' | 'rackId'>>;
/** Returns the rack of a partition's preferred leader, or an empty string if it is unknown. */
export type RackView = (partition: TopicPartitionName) => string;

/** Returns the target assignments by member ID. `partitionCounts` covers every subscribed topic that exists. */
export function assignPartitions(
  assignor: Assignor,
  subscribers: readonly Subscriber[],
  partitionCounts: ReadonlyMap<string, number>,
  rackOf: RackView = () => '',
): ReadonlyMap<string, PartitionSet> {
  const topicSets = new Map(subscribers.map(({ topics }) => [topics, new Set(topics)]));
  const shares = subscribers
    .toSorted((a, b) => (lastingIdOf(a) < lastingIdOf(b) ? -1 : 1))
    .map((subscriber) => new Share(subscriber, topicSets.get(subscriber.topics) ?? new Set()));
  const sharesOf = new Map(
    [...partitionCounts.keys()].map((topic) => [topic, shares.filter((share) => share.topics.has(topic))]),
  );
  if (assignor === 'range') assignRanges(sharesOf, partitionCounts);
  else {
    const left = leftovers(partitionCounts, keepTargets(shares, partitionCounts));
    const hasRacks = shares.some(({ rackId }) => rackId !== '');
    const places = { sharesOf, rackOf, sizeMax: fairSize(shares, partitionCounts) };
    const remote = hasRacks ? left.filter((target) => !giveLocally(target, places)) : left;
    for (const target of remote) smallest(sharesOf.get(target.topic) ?? [])?.add(target);
    if (hasRacks) for (const share of shares) handOverLocally(share, places);
    while (evenOut(shares, sharesOf, rackOf));
  }
  return new Map(shares.map(({ memberId, partitions }) => [memberId, partitions]));
}

/** A static member rejoins with a new member ID, but must keep its position in the sort order. */
function lastingIdOf({ instanceId, memberId }: Subscriber): string {
  return instanceId || memberId;
}

/** The partitions that are being assigned to one member. */
class Share {
  readonly memberId: string;
  readonly rackId: string;
  readonly topics: ReadonlySet<string>;
  readonly before: PartitionSet;
  /** Ordered so that the partitions that the member should lose first come first. */
  readonly partitions = new Map<string, TopicPartitionName>();

  constructor({ memberId, rackId = '', target }: Subscriber, topics: ReadonlySet<string>) {
    this.memberId = memberId;
    this.rackId = rackId;
    this.topics = topics;
    this.before = target;
  }

  get size(): number {
    return this.partitions.size;
  }

  add(target: TopicPartitionName): void {
    this.partitions.set(formatTopicPartition(target.topic, target.partition), target);
  }
}

function assignRanges(
  sharesOf: ReadonlyMap<string, readonly Share[]>,
  partitionCounts: ReadonlyMap<string, number>,
): void {
  for (const [topic, shares] of sharesOf) {
    const count = partitionCounts.get(topic) ?? 0;
    for (const [index, share] of shares.entries()) {
      const end = Math.floor(((index + 1) * count) / shares.length);
      for (let partition = Math.floor((index * count) / shares.length); partition < end; partition++) {
        share.add({ topic, partition });
      }
    }
  }
}

/** Lets each member keep those partitions of its previous target that are still valid. Returns their keys. */
function keepTargets(shares: readonly Share[], partitionCounts: ReadonlyMap<string, number>): ReadonlySet<string> {
  const taken = new Set<string>();
  for (const { topics, before, partitions } of shares) {
    for (const [key, target] of before) {
      const exists = target.partition < (partitionCounts.get(target.topic) ?? 0);
      if (!exists || !topics.has(target.topic) || taken.has(key)) continue;
      taken.add(key);
      partitions.set(key, target);
    }
  }
  return taken;
}

/** Returns the partitions that are still unassigned. */
function leftovers(partitionCounts: ReadonlyMap<string, number>, taken: ReadonlySet<string>): TopicPartitionName[] {
  const left: TopicPartitionName[] = [];
  for (const [topic, count] of partitionCounts) {
    for (let partition = 0; partition < count; partition++) {
      if (!taken.has(formatTopicPartition(topic, partition))) left.push({ topic, partition });
    }
  }
  return left;
}

interface RackPreferences {
  readonly sharesOf: ReadonlyMap<string, readonly Share[]>;
  readonly rackOf: RackView;
  /** A member gets partitions for rack affinity only until it has this many. */
  readonly sizeMax: number;
}

/** Assigns a partition to a member in its leader's rack, if one has capacity. Returns whether it did. */
function giveLocally(target: TopicPartitionName, { sharesOf, rackOf, sizeMax }: RackPreferences): boolean {
  const rack = rackOf(target);
  const local = rack === '' ? [] : (sharesOf.get(target.topic) ?? []).filter(({ rackId }) => rackId === rack);
  const taker = smallest(local);
  if (taker === undefined || taker.size >= sizeMax) return false;
  taker.add(target);
  return true;
}

/**
 * Moves a member's surplus partitions whose leaders are in other racks to members in those racks. Also moves its local
 * partitions to the end of its list, so that further balancing takes the remote ones first.
 */
function handOverLocally(share: Share, places: RackPreferences): void {
  for (const [key, target] of [...share.partitions]) {
    const isLocal = places.rackOf(target) === share.rackId;
    if (!isLocal && (share.size <= places.sizeMax || !giveLocally(target, places))) continue;
    share.partitions.delete(key);
    if (isLocal) share.partitions.set(key, target);
  }
}

function fairSize(shares: readonly Share[], partitionCounts: ReadonlyMap<string, number>): number {
  const total = [...partitionCounts.values()].reduce((sum, count) => sum + count, 0);
  return Math.floor(total / shares.length);
}

/**
 * Runs one round of moves and returns whether any partition moved. Each move reduces the sum of the squared share
 * sizes, so the rounds terminate. The largest shares each lose one partition before any smaller share does, so no
 * member loses a partition that it would get back later.
 */
function evenOut(shares: readonly Share[], sharesOf: ReadonlyMap<string, readonly Share[]>, rackOf: RackView): boolean {
  let givenAt: number | undefined;
  for (const share of shares.toSorted((a, b) => b.size - a.size)) {
    const { size } = share;
    if (givenAt !== undefined && size < givenAt) break;
    if (size - (smallest(shares)?.size ?? 0) < 2) break;
    if (giveOne(share, sharesOf, rackOf)) givenAt = size;
  }
  return givenAt !== undefined;
}

/** Moves one partition to the smallest share that subscribes to its topic, if that improves the balance. */
function giveOne(share: Share, sharesOf: ReadonlyMap<string, readonly Share[]>, rackOf: RackView): boolean {
  const seen = new Set<string>();
  for (const [key, target] of share.partitions) {
    if (seen.has(target.topic)) continue;
    seen.add(target.topic);
    const taker = smallest(sharesOf.get(target.topic) ?? [], rackOf(target));
    if (taker === undefined || share.size - taker.size < 2) continue;
    share.partitions.delete(key);
    taker.partitions.set(key, target);
    return true;
  }
  return false;
}

/** Returns the smallest share. A tie goes to the first share in `rack`, or else to the first share. */
function smallest(shares: readonly Share[], rack = ''): Share | undefined {
  let least: Share | undefined;
  for (const share of shares) {
    const isLess = least === undefined || share.size < least.size;
    const isNearer = share.size === least?.size && rack !== '' && share.rackId === rack && least.rackId !== rack;
    if (isLess || isNearer) least = share;
  }
  return least;
}
