/**
 * Knows which brokers are short of disk space because of tiered logs, so that their leaders offload before the local retention
 * asks for it. Brokers learn each other's state from their pings.
 */
import type { Clock, Conditions, Disk } from '@fleetmq/shared';
import { isShortOfSpace, mayLeaveDisk } from '../../domain/tiering/remote-log.ts';
import type { Partitions } from '../partitions/partitions.ts';

export interface DiskPressureOptions {
  readonly localId: number;
  readonly partitions: () => Pick<Partitions, 'all'>;
  readonly disk: Pick<Disk, 'freeBytes'>;
  readonly headroomBytes: number;
  readonly clock: Clock;
  readonly conditions?: Conditions | undefined;
}

const measureMs = 100;
/** A peer that is down must not keep records off the other disks. */
const peerValidMs = 60_000;
const reportMs = 10 * 60_000;

export class DiskPressure {
  readonly #options: DiskPressureOptions;
  /** The monotonic time until which each peer counts as short. */
  readonly #peers = new Map<number, number>();
  #isShort = false;
  #measuredAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: DiskPressureOptions) {
    this.#options = options;
  }

  /** Whether this broker was short at the last measurement. It starts the next one, because a ping must not wait for the disk. */
  get isShort(): boolean {
    if (this.#options.clock.monotonicMs() - this.#measuredAtMs >= measureMs) void this.#measure();
    return this.#isShort;
  }

  onPeer(brokerId: number, isShort: boolean): void {
    if (isShort) this.#peers.set(brokerId, this.#options.clock.monotonicMs() + peerValidMs);
    else this.#peers.delete(brokerId);
  }

  /** Returns one of a partition's brokers that is short, if there is one. */
  firstShort(replicas: readonly number[]): number | undefined {
    const { localId, clock } = this.#options;
    return this.isShort ? localId : replicas.find((id) => (this.#peers.get(id) ?? 0) > clock.monotonicMs());
  }

  noteOffload(brokerId: number): void {
    const message = `records move to tiered storage before their local retention ends, because broker ${brokerId} is short of disk space`;
    this.#options.conditions?.note({ code: 'OFFLOADING_EARLY', key: String(brokerId), message }, reportMs);
  }

  async #measure(): Promise<void> {
    const { partitions, disk, headroomBytes, clock } = this.#options;
    this.#measuredAtMs = Number.POSITIVE_INFINITY;
    let tieredBytes = 0;
    for (const { config, log } of partitions().all()) if (mayLeaveDisk(config)) tieredBytes += log?.sizeBytes ?? 0;
    // `DiskHeadroom` logs a failure.
    const freeBytes = tieredBytes === 0 ? 0 : await disk.freeBytes().catch(() => Number.POSITIVE_INFINITY);
    [this.#isShort, this.#measuredAtMs] = [isShortOfSpace(tieredBytes, freeBytes - headroomBytes), clock.monotonicMs()];
  }
}
