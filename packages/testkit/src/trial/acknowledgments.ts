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
  /** By partition. An offset that was promised to two values is here twice, and one of them will not be found. */
  readonly #open = new Map<string, Promised[]>();
  /** By partition and producer: when its youngest acknowledged record was sent. */
  readonly #newestSentMs = new Map<string, Map<number, number>>();

  /** This producer will write there. */
  expect(partition: string, producer: number): void {
    const newest = this.#newestSentMs.get(partition) ?? new Map<number, number>();
    this.#newestSentMs.set(partition, newest.set(producer, 0));
  }

  /** Of a producer that was expected. */
  note(partition: string, { producer, offset, value, sentMs }: Acknowledgment): void {
    const open = this.#open.get(partition) ?? [];
    this.#open.set(partition, open);
    open.push([offset, value]);
    const newest = this.#newestSentMs.get(partition);
    newest?.set(producer, Math.max(sentMs, newest.get(producer) ?? 0));
  }

  /** The offset after the last one that is open, 0 when none is. */
  endOf(partition: string): number {
    return (this.#open.get(partition) ?? []).reduce((end, [offset]) => Math.max(end, offset + 1), 0);
  }

  /** Those below an offset; they are not open any more. */
  takeBelow(partition: string, end: number): readonly Promised[] {
    const { below = [], above = [] } = Object.groupBy(this.#open.get(partition) ?? [], ([offset]) => {
      return offset < end ? 'below' : 'above';
    });
    this.#open.set(partition, above);
    return below;
  }

  /** Whether a record of each producer was acknowledged that was sent after this moment. */
  hasSince(partition: string, sinceMs: number): boolean {
    const newest = [...(this.#newestSentMs.get(partition)?.values() ?? [])];
    return newest.length > 0 && newest.every((sentMs) => sentMs > sinceMs);
  }
}
