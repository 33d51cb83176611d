/**
 * The state that a fake cluster's brokers share: each partition's log, and its actual leader regardless of the
 * metadata.
 */
import type { RecordBatch } from '@fleetmq/gen/common/types';

export interface PartitionId {
  readonly topic: string;
  readonly partition: number;
}

interface StoredBatch {
  readonly baseOffset: number;
  readonly records: RecordBatch['records'];
  /** Identifies duplicates of the batch. An empty string disables deduplication. */
  readonly identity: string;
}

const keyOf = ({ topic, partition }: PartitionId): string => `${topic}:${partition}`;

export class FakeLogs {
  readonly #logs = new Map<string, StoredBatch[]>();
  readonly #starts = new Map<string, number>();
  readonly #leaders = new Map<string, number>();
  readonly #readers = new Set<() => void>();
  nextProducerId = 1_000n;

  /** Returns 0 if the partition has no leader. */
  leaderOf(place: PartitionId): number {
    return this.#leaders.get(keyOf(place)) ?? 0;
  }

  setLeader(place: PartitionId, brokerId: number): void {
    this.#leaders.set(keyOf(place), brokerId);
  }

  /** Like `setLeader`, but also wakes the reads that are waiting at the old leader. */
  move(place: PartitionId, brokerId: number): void {
    this.setLeader(place, brokerId);
    this.#wakeReaders();
  }

  log(place: PartitionId): readonly StoredBatch[] {
    return this.#logs.get(keyOf(place)) ?? [];
  }

  start(place: PartitionId): number {
    return this.#starts.get(keyOf(place)) ?? 0;
  }

  setStart(place: PartitionId, offset: number): void {
    this.#starts.set(keyOf(place), offset);
  }

  end(place: PartitionId): number {
    const last = this.log(place).at(-1);
    return last === undefined ? 0 : last.baseOffset + last.records.length;
  }

  values(place: PartitionId): string[] {
    return this.log(place).flatMap(({ records }) => records.map((record) => new TextDecoder().decode(record.value)));
  }

  /** Returns the base offset. For a duplicate batch, it returns that of the original. */
  append(place: PartitionId, records: RecordBatch['records'], identity = ''): number {
    const log = this.#logs.get(keyOf(place)) ?? [];
    const known = log.find((batch) => identity !== '' && batch.identity === identity);
    if (known !== undefined) return known.baseOffset;
    const baseOffset = this.end(place);
    this.#logs.set(keyOf(place), [...log, { baseOffset, records, identity }]);
    this.#wakeReaders();
    return baseOffset;
  }

  /** Resolves when any batch is appended or a leader moves, when the timeout expires, or when the signal aborts. */
  grown(withinMs: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        clearTimeout(timer);
        this.#readers.delete(done);
        signal.removeEventListener('abort', done);
        resolve();
      };
      const timer = setTimeout(done, withinMs);
      this.#readers.add(done);
      signal.addEventListener('abort', done, { once: true });
      if (signal.aborted) done();
    });
  }

  #wakeReaders(): void {
    for (const wake of [...this.#readers]) wake();
  }
}
