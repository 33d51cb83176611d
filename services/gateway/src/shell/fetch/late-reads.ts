/**
 * Keeps a slow leader from delaying a consumer's other partitions. A read that is late continues after its fetch has ended,
 * and the consumer's next fetch gets its results, so that leader's partitions advance too.
 *
 * Invariant: a result is used only for the same partition, offset and isolation level that it was read for.
 */
import type { Timers } from '@fleetmq/shared';

/** How long a fetch waits for one of several leaders, and for one whose previous read was late. */
export const lateAfterMs = 250;
const lateAgainAfterMs = 20;
/** Results that no fetch has taken after this many calls of `expire` are dropped. */
const keptSweeps = 10;

interface LateRead<Result> {
  readonly keys: readonly string[];
  readonly results: Promise<readonly Result[]>;
  hasEnded: boolean;
  sweeps: number;
}

export class LateReads<Result> {
  /** Called when a late read ends. */
  onEnd: (() => void) | undefined;
  readonly #timers: Timers;
  readonly #reads = new Map<number, LateRead<Result>>();
  readonly #slowBrokers = new Set<number>();

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  hasEnded(brokerId: number): boolean {
    return this.#reads.get(brokerId)?.hasEnded === true;
  }

  /** Returns the results by key, or calls `onLate` and returns none. Rejects if `send` does, now or earlier. */
  async read(
    brokerId: number,
    keys: readonly string[],
    send: () => Promise<readonly Result[]>,
    onLate: () => void,
  ): Promise<readonly (Result | undefined)[]> {
    const earlier = this.#reads.get(brokerId);
    if (earlier?.hasEnded === false) {
      onLate();
      return [];
    }
    if (earlier !== undefined) {
      this.#reads.delete(brokerId);
      const byKey = new Map((await earlier.results).map((result, index) => [earlier.keys[index], result]));
      if (keys.some((key) => byKey.has(key))) return keys.map((key) => byKey.get(key));
    }
    const results = send();
    const late = Promise.withResolvers<undefined>();
    const timer = this.#timers.after(this.#slowBrokers.has(brokerId) ? lateAgainAfterMs : lateAfterMs, () => {
      this.#keep(brokerId, { keys, results, hasEnded: false, sweeps: 0 });
      onLate();
      late.resolve(undefined);
    });
    const inTime = await Promise.race([results, late.promise]).finally(() => timer.cancel());
    if (inTime !== undefined) this.#slowBrokers.delete(brokerId);
    return inTime ?? [];
  }

  /** Call this about once a second. */
  expire(): void {
    for (const [brokerId, read] of this.#reads) if (++read.sweeps > keptSweeps) this.#reads.delete(brokerId);
  }

  #keep(brokerId: number, read: LateRead<Result>): void {
    this.#slowBrokers.add(brokerId);
    this.#reads.set(brokerId, read);
    const end = (): void => {
      read.hasEnded = true;
      this.onEnd?.();
    };
    read.results.then(end, end);
  }
}
