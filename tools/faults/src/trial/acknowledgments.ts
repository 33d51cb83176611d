/**
 * Tracks the acknowledged records that have not yet been found on disk, and each partition's last response to each
 * producer.
 */

type Promised = readonly [offset: number, value: string];

export interface Acknowledgment {
  readonly producer: number;
  readonly offset: number;
  readonly value: string;
  readonly sentMs: number;
}

export class Acknowledgments {
  /**
   * The pending records of each partition. An offset acknowledged for two values appears twice, and fails the audit.
   */
  readonly #open = new Map<string, Promised[]>();
  /** When the newest acknowledged record was sent, by partition and producer. */
  readonly #newestSentMs = new Map<string, Map<number, number>>();

  /** Registers a producer that will write to the partition. */
  expect(partition: string, producer: number): void {
    this.#newestSentMs.getOrInsertComputed(partition, () => new Map()).set(producer, 0);
  }

  /** Records an acknowledgment. The producer must have been registered with `expect`. */
  note(partition: string, { producer, offset, value, sentMs }: Acknowledgment): void {
    this.#open.getOrInsert(partition, []).push([offset, value]);
    const newest = this.#newestSentMs.get(partition);
    newest?.set(producer, Math.max(sentMs, newest.get(producer) ?? 0));
  }

  /** Returns the offset after the last pending record, or 0 if there is none. */
  endOf(partition: string): number {
    return (this.#open.get(partition) ?? []).reduce((end, [offset]) => Math.max(end, offset + 1), 0);
  }

  /** Removes and returns the pending records below `end`. */
  takeBelow(partition: string, end: number): readonly Promised[] {
    const { below = [], above = [] } = Object.groupBy(this.#open.get(partition) ?? [], ([offset]) => {
      return offset < end ? 'below' : 'above';
    });
    this.#open.set(partition, above);
    return below;
  }

  /** Whether every producer has an acknowledged record that was sent after `sinceMs`. */
  hasSince(partition: string, sinceMs: number): boolean {
    const newest = [...(this.#newestSentMs.get(partition)?.values() ?? [])];
    return newest.length > 0 && newest.every((sentMs) => sentMs > sinceMs);
  }
}
