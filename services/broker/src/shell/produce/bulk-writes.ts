/**
 * Runs large writes as bulk work, one in each step, because validating a megabyte takes milliseconds. A small write passes
 * them, unless one is for its own partition, whose order must not change. Nothing is refused here: once too much is waiting,
 * the oldest writes run at once.
 */
import { assert, nextSlice, type Timers, type TopicPartitionName } from '@fleetmq/shared';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';

interface Write {
  readonly partition: string;
  readonly bytes: number;
  readonly run: () => void;
}

/** The small batches of one request stay together, so that they share a sync and a message to each follower. */
const bulkBytesMin = 32 * 1024;
const waitingMax = 4_096;

export class BulkWrites {
  readonly #waitingBytesMax = scaleToMemory(32, 4) * 1024 * 1024;
  readonly #timers: Timers;
  readonly #waiting: Write[] = [];
  /** The last waiting write of each partition. */
  readonly #newest = new Map<string, Write>();
  #bytes = 0;
  #isRunning = false;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Whether a write of this size must go through `add`. */
  mustWait(target: TopicPartitionName, bytes: number): boolean {
    return bytes >= bulkBytesMin || (this.#newest.size > 0 && this.#newest.has(keyOf(target)));
  }

  add(target: TopicPartitionName, bytes: number, run: () => void): void {
    const write = { partition: keyOf(target), bytes, run };
    this.#waiting.push(write);
    this.#newest.set(write.partition, write);
    this.#bytes += bytes;
    while (this.#bytes > this.#waitingBytesMax || this.#waiting.length > waitingMax) this.#runOldest();
    if (!this.#isRunning) void this.#runAll();
  }

  async #runAll(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.length > 0) {
      await nextSlice(this.#timers);
      if (this.#waiting.length > 0) this.#runOldest();
    }
    this.#isRunning = false;
  }

  #runOldest(): void {
    const write = this.#waiting.shift();
    assert(write !== undefined, 'no bytes are counted while no write is waiting');
    if (this.#newest.get(write.partition) === write) this.#newest.delete(write.partition);
    this.#bytes -= write.bytes;
    write.run();
  }
}

function keyOf({ topic, partition }: TopicPartitionName): string {
  return `${partition} ${topic}`;
}
