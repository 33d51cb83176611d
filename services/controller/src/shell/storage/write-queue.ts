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
  /** The limit on queued writes. The core bounds what is in flight, so exceeding this is a broken invariant. */
  readonly writesMax: number;
}

export class WriteQueue {
  readonly #options: WriteQueueOptions;
  readonly #writes: Ring<Message>;
  #wake: (() => void) | undefined;
  /** When the in-flight write began. */
  #sinceMs: number | undefined;
  #isStopped = false;

  constructor(options: WriteQueueOptions) {
    this.#options = options;
    this.#writes = new Ring(options.writesMax);
  }

  /** How long the in-flight write has taken so far, or 0 if there is none. */
  get writeMs(): number {
    return this.#sinceMs === undefined ? 0 : this.#options.clock.monotonicMs() - this.#sinceMs;
  }

  /** Queues a MsgStorageAppend. */
  push(write: Message): void {
    assert(this.#writes.push(write), `the write queue is full (${this.#writes.capacity} writes pending)`);
    this.#wake?.();
  }

  /** Processes the queue until it is stopped. Call this once. */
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

  /** An in-flight write still completes, but is not reported. */
  stop(): void {
    this.#isStopped = true;
    this.#wake?.();
  }

  /** Takes the queued writes, up to and including the first that installs a snapshot. */
  #take(): readonly Message[] {
    const taken: Message[] = [];
    for (let next = this.#writes.shift(); next !== undefined; next = this.#writes.shift()) {
      taken.push(next);
      if (next.snapshot !== undefined) break;
    }
    return taken;
  }
}
