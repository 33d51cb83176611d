/**
 * Checks that deleted keys stay deleted. Once a tombstone is acknowledged, no replica may be left with only an older
 * record of its key. Compaction may remove the tombstone, but only together with the records that it deletes.
 */
import type { BrokerSeat } from '../broker-seat.ts';
import { type FleetWorld, type PartitionId, partitionName, topicName } from '../world.ts';
import { recordsOf } from './committed.ts';

const decoder = new TextDecoder();

export class DeletedKeys {
  readonly #world: FleetWorld;
  readonly #seats: () => readonly BrokerSeat[];
  /** The offset of the latest tombstone, by partition name and key. */
  readonly #tombstones = new Map<string, Map<string, number>>();

  constructor(world: FleetWorld, seats: () => readonly BrokerSeat[]) {
    this.#world = world;
    this.#seats = seats;
  }

  /** Records a tombstone that was acknowledged by more than just the leader. */
  deleted(place: PartitionId, key: string, offset: number): void {
    const name = partitionName(place);
    const tombstones = this.#tombstones.get(name) ?? new Map<string, number>();
    this.#tombstones.set(name, tombstones.set(key, Math.max(offset, tombstones.get(key) ?? -1)));
  }

  /** Call this once all replicas are identical. */
  judge(lost: ReadonlySet<string>): void {
    for (const seat of this.#seats()) {
      for (const replica of seat.life?.node?.partitions.all() ?? []) {
        const tombstones = this.#tombstones.get(partitionName(replica));
        if (replica.topic !== topicName || tombstones === undefined) continue;
        if (seat.isDamaged || replica.log === undefined || lost.has(partitionName(replica))) continue;
        this.#compare(seat, replica, tombstones);
      }
    }
  }

  #compare(
    seat: BrokerSeat,
    replica: PartitionId & Parameters<typeof recordsOf>[1],
    tombstones: ReadonlyMap<string, number>,
  ): void {
    const { counts, fail } = this.#world;
    const newest = newestOf(seat, replica);
    for (const [key, offset] of tombstones) {
      const left = newest.get(key);
      if (left === undefined) counts.add('deleted keys of which nothing is left');
      else if (left < offset) {
        const text = `broker ${seat.id}, ${partitionName(replica)}: ${key} was deleted at ${offset}, but is still at ${left}`;
        fail('safety', 'deleted keys stay deleted', text);
      }
    }
  }
}

/** Reads the latest offset of each key from the disk. */
function newestOf({ memory }: BrokerSeat, replica: Parameters<typeof recordsOf>[1]): ReadonlyMap<string, number> {
  const newest = new Map<string, number>();
  for (const { key, offset } of recordsOf(memory, replica)) {
    if (key !== undefined) newest.set(decoder.decode(key), offset);
  }
  return newest;
}
