/**
 * Tracks which partitions are paused. A pause belongs to the partition's name, so it survives a rebalance, and a pause
 * of all partitions also covers those that are assigned later.
 *
 * A partition that was just paused is parked: it is still fetched, and its batches are set aside. Applications pause
 * around each piece of work, and reopening the streams every time would take longer than most work and flood the
 * servers. A longer pause frees the memory. Parked batches count as buffered, so they can hold up other partitions for
 * about `parkMs`.
 */
import { formatTopicPartition, type Timer } from '@fleetmq/shared';
import type { PartitionRef } from '../rpc/offsets.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { notAssigned } from './arguments.ts';
import type { ReceiveBuffer } from './buffer.ts';
import type { PartitionProgress } from './progress.ts';
import type { BufferedBatch } from './record.ts';

const parkMs = 1000;

export class Parking {
  readonly #buffer: ReceiveBuffer;
  readonly #ports: Pick<ClientPorts, 'clock' | 'timers'>;
  readonly #onLeft: () => void;
  /** When each partition was parked. */
  readonly #parked = new Map<PartitionProgress, number>();
  /** Whether each partition that is assigned, or once was, is paused. */
  readonly #isPausedByName = new Map<string, boolean>();
  #pausesNew = false;
  #timer: Timer | undefined;

  /** `onLeft` is called when parked partitions may have expired and should no longer be fetched. */
  constructor(buffer: ReceiveBuffer, ports: Pick<ClientPorts, 'clock' | 'timers'>, onLeft: () => void) {
    this.#buffer = buffer;
    this.#ports = ports;
    this.#onLeft = onLeft;
  }

  /** Lets the application pause a partition whose starting offset is not known yet, and returns whether it has. */
  expect({ topic, partition }: PartitionRef): boolean {
    const name = formatTopicPartition(topic, partition);
    const isPaused = this.#isPausedByName.get(name) ?? this.#pausesNew;
    this.#isPausedByName.set(name, isPaused);
    return isPaused;
  }

  /** The consumer starts to read this partition. */
  add(progress: PartitionProgress): void {
    progress.isPaused = this.expect(progress);
  }

  /** Records a pause or a resume, by default of all partitions. Throws INVALID_REQUEST for one that was never assigned. */
  mark(partitions: readonly PartitionRef[] | undefined, isPaused: boolean): void {
    const names = partitions?.map(({ topic, partition }) => formatTopicPartition(topic, partition));
    const unknown = names?.find((name) => !this.#isPausedByName.has(name));
    if (unknown !== undefined) throw notAssigned(unknown);
    if (names === undefined) this.#pausesNew = isPaused;
    for (const name of names ?? this.#isPausedByName.keys()) this.#isPausedByName.set(name, isPaused);
  }

  /** `taken` is the last batch that left the buffer. Its undelivered records are parked too. */
  pause(partitions: readonly PartitionProgress[], taken: BufferedBatch | undefined): void {
    if (partitions.length === 0) return;
    const isPartly = taken !== undefined && taken.endOffset > taken.progress.position;
    this.#buffer.park(partitions, isPartly ? taken : undefined);
    const nowMs = this.#ports.clock.monotonicMs();
    for (const progress of partitions) this.#parked.set(progress, nowMs);
    this.#timer ??= this.#ports.timers.after(parkMs, () => this.#look());
  }

  resume(progress: PartitionProgress): void {
    this.#parked.delete(progress);
    progress.isPaused = false;
    if (progress.isParked) this.#buffer.unpark(progress);
    progress.isParked = false;
  }

  close(): void {
    this.#timer?.cancel();
  }

  #look(): void {
    const nowMs = this.#ports.clock.monotonicMs();
    const expired = [...this.#parked].flatMap(([progress, sinceMs]) => (sinceMs + parkMs > nowMs ? [] : [progress]));
    for (const progress of expired) {
      this.#parked.delete(progress);
      progress.rewind();
    }
    this.#buffer.dropOutdated(expired);
    this.#timer = this.#parked.size === 0 ? undefined : this.#ports.timers.after(parkMs, () => this.#look());
    this.#onLeft();
  }
}
