/**
 * Measures the broker's disk, network and load once per heartbeat interval, for the controllers to compare. A busy event
 * loop lengthens every measurement, so its delay is subtracted.
 */

import type { MetadataImage } from '@fleetmq/metadata';
import {
  type BrokerId,
  type Clock,
  isDomainError,
  SupervisedTask,
  silentLogger,
  type Timer,
  type Timers,
} from '@fleetmq/shared';
import type { TimedDisk } from '../partitions/timed-disk.ts';
import type { PeerProbes } from './peer-probes.ts';

export interface SpeedMeterOptions {
  readonly localId: number;
  readonly image: MetadataImage;
  readonly timedDisk: TimedDisk;
  readonly peers: PeerProbes;
  /** The total that consumers have been sent. */
  readonly fetchedBytes: () => number;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** See `BrokerSpeed` in the contract. */
export interface Speed {
  readonly diskMs?: number;
  readonly networkMs?: number;
  readonly load: number;
}

/** After a write that took this long, an idle disk is probed for a while, so that rare writes also add up to a verdict. */
const doubtfulMs = 25;
const probingMs = 20_000;
/** The load is averaged over about this long. */
const loadWindowMs = 3_000;

export class SpeedMeter implements AsyncDisposable {
  readonly #options: SpeedMeterOptions;
  readonly #probe: SupervisedTask;
  #timer: Timer | undefined;
  #speed: Speed | undefined;
  #bytes = 0;
  #writtenAtMs = 0;
  /** The bytes written so far, including those of a probe in flight. */
  #seenBytes = 0;
  #previousLateMs = 0;

  constructor(options: SpeedMeterOptions) {
    this.#options = options;
    this.#probe = new SupervisedTask({ clock: options.clock, logger: silentLogger, name: 'the disk probe' }, () =>
      this.#writeProbe(),
    );
  }

  /** Returns the last measurement, and starts measuring if the broker has peers. */
  read(intervalMs: number): Speed | undefined {
    if (this.#timer === undefined) this.#schedule(intervalMs);
    return this.#speed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#timer?.cancel();
    await this.#probe.stop();
  }

  #schedule(intervalMs: number): void {
    const { image, peers, clock, timers } = this.#options;
    if (this.#probe.isStopped || image.brokers().length < 2) {
      [this.#timer, this.#speed] = [undefined, undefined];
      return;
    }
    const startMs = clock.monotonicMs();
    peers.pingAll();
    this.#timer = timers.after(intervalMs, () => {
      const elapsedMs = Math.max(intervalMs, clock.monotonicMs() - startMs);
      this.#speed = this.#measure(elapsedMs, elapsedMs - intervalMs);
      this.#schedule(intervalMs);
    });
  }

  #measure(elapsedMs: number, lateMs: number): Speed {
    const { timedDisk, peers, fetchedBytes } = this.#options;
    // An operation waits for the event loop more than once, and a timer on average for half a turn.
    // After a pause of the process, timers run first, so an operation that spans the pause counts in the next interval.
    const excusedMs = Math.max(4 * lateMs, this.#previousLateMs);
    this.#previousLateMs = lateMs;
    const corrected = (ms: number | undefined): number | undefined =>
      ms && Math.round(Math.min(Math.max(0, ms - excusedMs), 2 ** 31));
    const diskMs = this.#diskMs(corrected(timedDisk.takeLatencyMs()));
    const networkMs = corrected(peers.roundTripMs);
    const bytes = timedDisk.writtenBytes + fetchedBytes();
    const rate = Math.max(0, bytes - this.#bytes) / 1.024 / elapsedMs;
    this.#bytes = bytes;
    const before = this.#speed?.load;
    const load =
      before === undefined ? 0 : Math.round(before + (rate - before) * Math.min(1, elapsedMs / loadWindowMs));
    return { load, ...(diskMs !== undefined && { diskMs }), ...(networkMs !== undefined && { networkMs }) };
  }

  /** An idle disk keeps its last latency only for a while, because it may have become as slow as the disks that are in use. */
  #diskMs(measuredMs: number | undefined): number | undefined {
    const { timedDisk, image, localId, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    if (timedDisk.writtenBytes > this.#seenBytes)
      [this.#seenBytes, this.#writtenAtMs] = [timedDisk.writtenBytes, nowMs];
    if (measuredMs !== undefined) return measuredMs;
    const lastMs = this.#speed?.diskMs;
    if (image.broker(localId as BrokerId)?.slow !== 'disk') {
      if (nowMs - this.#writtenAtMs > probingMs) return undefined;
      if ((lastMs ?? 0) < doubtfulMs) return lastMs;
    }
    this.#probe.tick();
    return lastMs;
  }

  /** The logs report a disk that fails. */
  async #writeProbe(): Promise<void> {
    const block = new Uint8Array(512);
    try {
      const file = await this.#options.timedDisk.disk.open('probe', 'create');
      this.#seenBytes += block.length;
      await file
        .write([block], 0)
        .then(() => file.sync())
        .finally(() => file.close());
    } catch (error) {
      if (!isDomainError(error)) throw error;
    }
  }
}
