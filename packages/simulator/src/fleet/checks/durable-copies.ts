/** Counts the brokers that have had a partition's records on disk, including brokers that are down. */
import type { Replica } from '@fleetmq/broker/sim';
import type { BrokerSeat } from '../broker-seat.ts';

interface OpenedLog {
  readonly seat: BrokerSeat;
  readonly life: BrokerSeat['life'];
  readonly replica: Replica;
  /** Kept up to date by whoever looks at the replica. */
  readonly seen: { readonly durableEnd: number };
}

export class DurableCopies {
  readonly #seats: () => readonly BrokerSeat[];
  /** Durable ends as they were when a broker went down. */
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

  /** To be called while the node of the seat is still there. */
  ended(seat: BrokerSeat): void {
    for (const { topicId, partition, log } of seat.life?.node?.partitions.all() ?? []) {
      if (log !== undefined) this.#left.set(`${seat.id} ${topicId}/${partition}`, log.durableEndOffset);
    }
  }

  /** A broker that stops has closed this log. */
  closed({ id }: BrokerSeat, { topicId, partition }: Replica, durableEnd: number): void {
    this.#left.set(`${id} ${topicId}/${partition}`, durableEnd);
  }

  /** Of all records below `end`. */
  count(topicId: string, partition: number, end: number): number {
    // A leader whose metadata are late counts what followers have confirmed before a move took their replicas away.
    const movedAway = this.#opened.get(`${topicId}/${partition}`)?.filter(isMovedAway) ?? [];
    return this.#seats().filter(({ id, life, isWiped }) => {
      if (movedAway.some(({ seat, seen }) => seat.id === id && seen.durableEnd >= end)) return true;
      const now = life?.node?.partitions.find(topicId, partition)?.log?.durableEndOffset;
      const left = this.#left.get(`${id} ${topicId}/${partition}`) ?? 0;
      // What a disk had that is gone since may have been confirmed before.
      return (isWiped ? Math.max(now ?? 0, left) : (now ?? left)) >= end;
    }).length;
  }
}

function isMovedAway({ life, replica }: OpenedLog): boolean {
  return replica.failure === undefined && life?.node?.partitions.find(replica.topicId, replica.partition) !== replica;
}
