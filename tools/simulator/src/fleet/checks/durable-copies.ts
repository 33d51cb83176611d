/** Counts the brokers that have had a partition's records on disk, including brokers that are down. */
import type { Replica } from '@fleetmq/broker/sim';
import type { BrokerSeat } from '../broker-seat.ts';

interface OpenedLog {
  readonly seat: BrokerSeat;
  readonly life: BrokerSeat['life'];
  readonly replica: Replica;
  /** The caller updates this whenever it inspects the replica. */
  readonly seen: { readonly durableEnd: number };
}

export class DurableCopies {
  readonly #seats: () => readonly BrokerSeat[];
  /** Each log's durable end offset at the time its broker went down. */
  readonly #left = new Map<string, number>();
  /** By partition. */
  readonly #opened = new Map<string, readonly OpenedLog[]>();

  constructor(seats: () => readonly BrokerSeat[]) {
    this.#seats = seats;
  }

  opened(seat: BrokerSeat, replica: Replica, seen: OpenedLog['seen']): void {
    const key = `${replica.topicId}/${replica.partition}`;
    const running = this.#opened.get(key)?.filter((each) => each.life === each.seat.life) ?? [];
    this.#opened.set(key, [...running, { seat, life: seat.life, replica, seen }]);
  }

  /** Call this before the node is removed from its seat. */
  ended(seat: BrokerSeat): void {
    for (const { topicId, partition, log } of seat.life?.node?.partitions.all() ?? []) {
      if (log !== undefined) this.#left.set(`${seat.id} ${topicId}/${partition}`, log.durableEndOffset);
    }
  }

  /** Called when a broker closes this log during shutdown. */
  closed({ id }: BrokerSeat, { topicId, partition }: Replica, durableEnd: number): void {
    this.#left.set(`${id} ${topicId}/${partition}`, durableEnd);
  }

  /** Counts the durable copies of all records below `end`. */
  count(topicId: string, partition: number, end: number): number {
    // A leader with stale metadata still counts acknowledgments from replicas that a reassignment has since removed.
    const movedAway = this.#opened.get(`${topicId}/${partition}`)?.filter(isMovedAway) ?? [];
    return this.#seats().filter(({ id, life, isWiped }) => {
      if (movedAway.some(({ seat, seen }) => seat.id === id && seen.durableEnd >= end)) return true;
      const now = life?.node?.partitions.find(topicId, partition)?.log?.durableEndOffset;
      const left = this.#left.get(`${id} ${topicId}/${partition}`) ?? 0;
      // A wiped disk may have acknowledged its records before it was lost.
      return (isWiped ? Math.max(now ?? 0, left) : (now ?? left)) >= end;
    }).length;
  }
}

function isMovedAway({ life, replica }: OpenedLog): boolean {
  return replica.failure === undefined && life?.node?.partitions.find(replica.topicId, replica.partition) !== replica;
}
