/**
 * The invariants that must hold throughout a fleet run, whatever fails; docs/internals/invariants.md lists them. They
 * observe all brokers after events, the responses to clients and the disks, and never change what they observe.
 */
import type { BrokerNode, Replica } from '@fleetmq/broker/sim';
import { isInternalTopic, replicationFactorOf } from '@fleetmq/metadata';
import type { Reference } from '../../controllers/reference.ts';
import type { BrokerSeat } from '../broker-seat.ts';
import { PartitionWatch, type WatchedPartition } from '../partition-watch.ts';
import type { SimAcks } from '../seed.ts';
import { type FleetWorld, type PartitionId, partitionName, topicName } from '../world.ts';
import { CommittedLog } from './committed.ts';
import type { Deletions } from './deletions.ts';
import { DurableCopies } from './durable-copies.ts';

/** The number of events between checks of the ISRs and of the replicas on idle brokers. */
const thoroughLookEvery = 8;
/** The interval between comparisons of all brokers' disks. */
const compareEveryMs = 2_000;
/** The longest time for which the network may delay a response. */
const answersLastMs = 10_000;

/** The last observed state of a replica in its broker's current incarnation. */
interface SeenReplica {
  startOffset: number;
  highWatermark: number;
  endOffset: number;
  durableEnd: number;
  /** The offset up to which the replica has been compared with the committed log. */
  compared: number;
  epoch: number;
  /** Whether it was the leader. Its high watermark may advance in the same event that ends its leadership. */
  leads: boolean;
  readonly committed: CommittedLog;
}

export class FleetInvariants {
  readonly #world: FleetWorld;
  readonly #watch: PartitionWatch;
  readonly #seats: () => readonly BrokerSeat[];
  readonly #deletions: Deletions;
  readonly #copies: DurableCopies;
  readonly #logs = new Map<string, CommittedLog>();
  readonly #seen = new WeakMap<Replica, SeenReplica>();
  readonly #leaders = new Map<string, number>();
  /** Each broker's turn count when its replicas were last checked. */
  readonly #turns: number[] = [];
  #looks = 0;
  #compareAtMs = compareEveryMs;

  constructor(
    world: FleetWorld,
    {
      reference,
      deletions,
      seats,
    }: {
      readonly reference: Reference;
      readonly deletions: Deletions;
      readonly seats: () => readonly BrokerSeat[];
    },
  ) {
    this.#world = world;
    this.#watch = new PartitionWatch(world, reference);
    this.#deletions = deletions;
    this.#seats = seats;
    this.#copies = new DurableCopies(seats);
  }

  started(_seat: BrokerSeat, _node: BrokerNode): void {}

  /** Compares the broker's logs while their high watermarks are still in memory. */
  ended(seat: BrokerSeat): void {
    this.#compareSeat(seat);
    this.#copies.ended(seat);
  }

  /** Partitions that disk corruption has left without an intact in-sync copy. They are no longer checked. */
  readonly lost: Set<string> = new Set();

  /** The partitions of all topics, as the controllers have committed them. */
  get partitions(): readonly WatchedPartition[] {
    return this.#watch.partitions;
  }

  /** The committed log of each entry in `partitions`. */
  #committed: readonly CommittedLog[] = [];

  committedEnd(topicId: string, partition: number): number {
    return this.#logOf(topicId, partition).highWatermark;
  }

  /** Called after every event. */
  look(): void {
    this.#looks++;
    if (this.#watch.look()) this.#committed = this.partitions.map((each) => this.#logOf(each.topicId, each.partition));
    const isThorough = this.#looks % thoroughLookEvery === 0;
    for (const seat of this.#seats()) {
      const { node, process } = seat.life ?? {};
      if (node === undefined || (!isThorough && process?.turns === this.#turns[seat.id])) continue;
      this.#turns[seat.id] = process?.turns ?? 0;
      for (const replica of node.partitions.all()) this.#lookAtReplica(seat, replica);
    }
    if (isThorough) this.#lookAtIsrs();
    const { nowMs } = this.#world.scheduler.time;
    if (nowMs < this.#compareAtMs) return;
    this.#compareAtMs = nowMs + compareEveryMs;
    this.compare();
  }

  /** Compares the replicas' stored data below their high watermarks. */
  compare(): void {
    for (const seat of this.#seats()) this.#compareSeat(seat);
  }

  /** Called when a client receives an acknowledgment. */
  acknowledged(place: PartitionId, offset: number, acks: SimAcks): void {
    if (acks === 'leader') return;
    const image = this.#sound(place);
    if (image === undefined) return;
    const replicas = this.#replicasOf(image);
    const end = this.committedEnd(image.topicId, place.partition);
    if (offset >= end) {
      this.#fail('what is acknowledged is committed', `${partitionName(place)}: ${offset}, committed up to ${end}`);
    }
    // The response may have been in flight while a disk was wiped or a corrupt log was rebuilt, and their earlier
    // contents are unknown.
    const lacking = replicas.filter(({ seat, replica }) => {
      return !seat.isWiped && !seat.isDamaged && (replica.log?.durableEndOffset ?? 0) <= offset;
    }).length;
    const durable = image.replicas.length - lacking;
    const needed = Math.floor(replicationFactorOf(image) / 2) + 1;
    // A delayed response may refer to the replica set from before a reassignment.
    const isMoved = this.#world.scheduler.time.nowMs - image.movedAtMs < answersLastMs;
    if (acks === 'majority' && durable < needed && !isMoved) {
      this.#fail('what is acknowledged is durable on a majority', `${partitionName(place)}: ${offset} on ${durable}`);
    }
  }

  /** Called when a client has read up to `endOffset`. */
  read(place: PartitionId, endOffset: number): void {
    const image = this.#sound(place);
    if (image === undefined) return;
    const end = this.committedEnd(image.topicId, place.partition);
    if (endOffset > end) this.#fail('what is read is committed', `${partitionName(place)}: ${endOffset} of ${end}`);
  }

  /** Returns undefined if the partition is lost or not yet known. */
  #sound(place: PartitionId): WatchedPartition | undefined {
    if (this.lost.has(partitionName(place))) return undefined;
    return this.partitions.find(({ topic, partition }) => topic === place.topic && partition === place.partition);
  }

  /** The partition's replicas whose logs are open and have not failed. */
  #replicasOf({
    topicId,
    partition,
    replicas,
  }: WatchedPartition): { readonly seat: BrokerSeat; readonly replica: Replica }[] {
    const found: { readonly seat: BrokerSeat; readonly replica: Replica }[] = [];
    for (const seat of this.#seats()) {
      if (!replicas.some((id) => id === seat.id)) continue;
      const replica = seat.life?.node?.partitions.find(topicId, partition);
      if (replica?.log !== undefined && replica.failure === undefined) found.push({ seat, replica });
    }
    return found;
  }

  #lookAtReplica(seat: BrokerSeat, replica: Replica): void {
    const { log, state } = replica;
    // Usually no partition is lost, and building the name would cost as much as the rest of this check.
    if (this.lost.size > 0 && this.lost.has(partitionName(replica))) return;
    const seen = this.#seen.get(replica);
    if (seen?.leads === true || state.leader !== undefined) {
      const committed = seen?.committed ?? this.#logOf(replica.topicId, replica.partition);
      if (state.highWatermark > committed.highWatermark) this.#noteWatermark(committed, replica);
    }
    if (log === undefined && seen !== undefined && seat.life?.isStopping === true) {
      this.#copies.closed(seat, replica, seen.durableEnd);
    }
    if (log === undefined || replica.failure !== undefined) {
      this.#lookAtFailure(seat, replica);
      return;
    }
    const { startOffset, endOffset, durableEndOffset: durableEnd } = log;
    const { highWatermark, leader, leaderEpoch } = state;
    const leads = leader !== undefined;
    const beginsToLead = leads && (seen?.leads !== true || seen.epoch !== leaderEpoch);
    if (seen === undefined) {
      const committed = this.#logOf(replica.topicId, replica.partition);
      const ends = { startOffset: 0, highWatermark, endOffset, durableEnd };
      const first = { ...ends, compared: 0, epoch: leaderEpoch, leads, committed };
      this.#seen.set(replica, first);
      this.#copies.opened(seat, replica, first);
      this.#deletions.appended(replica, endOffset);
    } else {
      if (highWatermark < seen.highWatermark) {
        this.#fail(
          'a watermark never decreases',
          `${where(seat, replica)}: ${seen.highWatermark}, then ${highWatermark}`,
        );
      }
      if (endOffset < seen.endOffset) {
        this.#world.counts.add('truncations');
        seen.compared = Math.min(seen.compared, endOffset);
        this.#world.trace.note('truncated', [seat.id, replica.partition, seen.endOffset, endOffset]);
      }
      if (leaderEpoch < seen.epoch) {
        this.#fail(
          'the epoch of a replica never decreases',
          `${where(seat, replica)}: ${seen.epoch}, then ${leaderEpoch}`,
        );
      }
      if (endOffset > seen.endOffset) this.#deletions.appended(replica, endOffset);
      seen.highWatermark = highWatermark;
      seen.endOffset = endOffset;
      seen.durableEnd = durableEnd;
      seen.epoch = leaderEpoch;
      seen.leads = leads;
    }
    if (startOffset !== seen?.startOffset) this.#lookAtStart(seat, replica);
    if (highWatermark > endOffset) {
      this.#fail('a watermark is inside of its log', `${where(seat, replica)}: ${highWatermark} of ${endOffset}`);
    }
    if (beginsToLead) this.#beginsToLead(seat, replica);
  }

  #lookAtStart(seat: BrokerSeat, replica: Replica): void {
    const seen = this.#seen.get(replica) as SeenReplica;
    const startOffset = replica.log?.startOffset ?? 0;
    if (startOffset > seen.startOffset) this.#world.counts.add('log starts moved');
    seen.startOffset = startOffset;
    const wrong = this.#deletions.wrongStart(replica, seat, seen.committed);
    if (wrong !== undefined) this.#fail('nothing is deleted that has to stay', `${where(seat, replica)}: ${wrong}`);
  }

  #beginsToLead(seat: BrokerSeat, replica: Replica): void {
    const { leaderEpoch } = replica.state;
    const key = `${replica.topicId}/${replica.partition} ${leaderEpoch}`;
    const known = this.#leaders.get(key);
    if (known === undefined) {
      this.#leaders.set(key, seat.id);
      this.#world.counts.add('leaders that began');
      this.#world.trace.note(`leads ${partitionName(replica)}`, [seat.id, leaderEpoch]);
    } else if (known !== seat.id) {
      this.#fail('one leader per leader epoch', `${key}: broker ${known} and broker ${seat.id}`);
    }
  }

  /** Only disk faults may fail a log. A log that rejects its leader indicates that committed records are missing. */
  #lookAtFailure(seat: BrokerSeat, replica: Replica): void {
    const { failure } = replica;
    if (failure === undefined || this.#seen.get(replica)?.epoch === -1) return;
    this.#world.counts.add(`logs that failed: ${failure.code}`);
    const committed = this.#logOf(replica.topicId, replica.partition);
    const ends = { startOffset: 0, highWatermark: 0, endOffset: 0, durableEnd: 0 };
    this.#seen.set(replica, { ...ends, compared: 0, epoch: -1, leads: false, committed });
    if (failure.code === 'STORAGE_FAILED' || seat.isDamaged) return;
    this.#fail('no log is corrupt on an intact disk', `${where(seat, replica)}: ${failure.message}`);
  }

  /** Called when a leader's high watermark exceeds all earlier ones. */
  #noteWatermark(committed: CommittedLog, replica: Replica): void {
    const { topic, topicId, partition, state, config } = replica;
    const { highWatermark } = state;
    committed.highWatermark = highWatermark;
    this.#deletions.committed(replica, highWatermark);
    const copies = this.#copies.count(topicId, partition, highWatermark);
    const { minInsyncReplicas, changes } = this.#world.seed;
    const isFixed = topic === topicName && !changes.includes('min-insync-replicas');
    const needed = isFixed ? minInsyncReplicas : config.minInsyncReplicas;
    // A leader that is unaware of its topic's deletion still counts copies that followers have since removed.
    const isThere = this.partitions.some((each) => each.topicId === topicId);
    if (copies >= needed || !isThere) return;
    this.#fail(
      'what is committed is on min.insync.replicas disks',
      `${partitionName(replica)}: ${highWatermark}, on ${copies}`,
    );
  }

  /** Checks that every electable replica has all committed records. */
  #lookAtIsrs(): void {
    for (const [position, image] of this.partitions.entries()) {
      const { topicId, partition, inSyncReplicas, eligibleReplicas = [] } = image;
      const end = (this.#committed[position] as CommittedLog).highWatermark;
      for (const seat of this.#seats()) {
        if (!inSyncReplicas.some((id) => id === seat.id) && !eligibleReplicas.some((id) => id === seat.id)) continue;
        const replica = seat.life?.node?.partitions.find(topicId, partition);
        if (replica?.log === undefined || replica.failure !== undefined) continue;
        const { durableEndOffset } = replica.log;
        if (durableEndOffset >= end || this.lost.has(partitionName(image))) continue;
        if (seat.isDamaged) {
          // Past the last checkpoint, a corrupt tail looks like a torn write. That matters only if it was the last
          // copy.
          if (!this.#isAlone(seat, image)) continue;
          this.#world.counts.add('partitions lost with a damaged tail');
          this.lost.add(partitionName(image));
          continue;
        }
        const text = `${where(seat, replica)}: durable up to ${durableEndOffset}, committed up to ${end}; in sync ${inSyncReplicas}, eligible ${eligibleReplicas}`;
        this.#fail('every electable replica has all committed records', text);
      }
    }
  }

  /** Whether this broker is the only in-sync replica, so that data lost from its disk cannot be recovered. */
  #isAlone({ id }: BrokerSeat, { inSyncReplicas }: WatchedPartition): boolean {
    return inSyncReplicas.every((each) => each === id);
  }

  #compareSeat(seat: BrokerSeat): void {
    const node = seat.life?.node;
    if (node === undefined) return;
    for (const replica of node.partitions.all()) {
      const seen = this.#seen.get(replica);
      if (this.lost.has(partitionName(replica))) continue;
      if (seen === undefined || replica.log === undefined || replica.failure !== undefined || replica.isBusy) continue;
      const from = Math.max(seen.compared, replica.log.startOffset);
      const { isDamaged, memory } = seat;
      const committed = this.#logOf(replica.topicId, replica.partition);
      const { compacts, isQueue, isErasable } = replica.config;
      const isCompacted =
        replica.topic === topicName
          ? this.#world.seed.cleanup === 'compact'
          : isInternalTopic(replica.topic) || compacts || isQueue === true || isErasable === true;
      const compared = committed.compare(replica, memory, from, { isDamaged, isCompacted });
      if (typeof compared === 'number') seen.compared = compared;
      else this.#fail('replicas are equal below their watermarks', `${where(seat, replica)}: ${compared}`);
    }
  }

  #logOf(topicId: string, partition: number): CommittedLog {
    const key = `${topicId}/${partition}`;
    let log = this.#logs.get(key);
    if (log === undefined) {
      log = new CommittedLog(this.#world.counts);
      this.#logs.set(key, log);
    }
    return log;
  }

  #fail(name: string, text: string): void {
    this.#world.fail('safety', name, text);
  }
}

function where(seat: BrokerSeat, { name }: Replica): string {
  return `broker ${seat.id}, ${name}`;
}
