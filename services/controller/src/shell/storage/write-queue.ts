/**
 * The queue of disk writes that runs alongside the Raft driver's loop. Writes are processed in order, and those that
 * are queued together share one sync. The queue does not know what depends on a write; it only reports when the write
 * is durable. After a failure it reports nothing, and `run` throws.
 */
import type { Message } from '@fleetmq/raft';
import { assert, type Clock, Ring } from '@fleetmq/shared';
import type { Failpoints } from '../raft/failpoint.ts';
import type { DiskRaftStorage } from './raft-storage.ts';

export interface WriteQueueOptions {
  readonly storage: Pick<DiskRaftStorage, 'persist'>;
  readonly onDurable: (writes: readonly Message[]) => void;
  readonly failpoint?: Failpoints | undefined;
  readonly clock: Pick<Clock, 'monotonicMs'>;
  /** Writes that wait; more are a broken invariant, since the core itself bounds what is under way. */
  readonly writesMax: number;
}

export class WriteQueue {
  readonly #options: WriteQueueOptions;
  readonly #writes: Ring<Message>;
  #wake: (() => void) | undefined;
  /** When the write under way began. */
  #sinceMs: number | undefined;
  #isStopped = false;

  constructor(options: WriteQueueOptions) {
    this.#options = options;
    this.#writes = new Ring(options.writesMax);
  }

  /** How long the write under way has taken so far; 0: there is none. */
  get writeMs(): number {
    return this.#sinceMs === undefined ? 0 : this.#options.clock.monotonicMs() - this.#sinceMs;
  }

  /** A MsgStorageAppend. */
  push(write: Message): void {
    assert(this.#writes.push(write), `the write queue is full (${this.#writes.capacity} writes pending)`);
    this.#wake?.();
  }

  /** Works the queue off until it is stopped. Once. */
  async run(): Promise<void> {
    const { failpoint, storage, onDurable, clock } = this.#options;
    while (!this.#isStopped) {
      const writes = this.#take();
      if (writes.length === 0) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        this.#wake = undefined;
        continue;
      }
      if (failpoint !== undefined) await failpoint('before-persist');
      this.#sinceMs = clock.monotonicMs();
      await storage.persist(writes);
      this.#sinceMs = undefined;
      if (failpoint !== undefined) await failpoint('after-persist');
      if (this.#isStopped) return;
      onDurable(writes);
    }
  }

  /** A write under way is finished, but nobody hears of it. */
  stop(): void {
    this.#isStopped = true;
    this.#wake?.();
  }

  /** All that wait, up to and with the first that installs a snapshot. */
  #take(): readonly Message[] {
    const taken: Message[] = [];
    for (let next = this.#writes.shift(); next !== undefined; next = this.#writes.shift()) {
      taken.push(next);
      if (next.snapshot !== undefined) break;
    }
    return taken;
  }
}
