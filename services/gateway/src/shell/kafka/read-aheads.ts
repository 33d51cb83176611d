/**
 * Holds what the gateway has read ahead, at most one response per connection. It counts against `limits.answer-bytes`, of
 * which it can take only the first quarter, and is dropped when it is old or real responses need the memory.
 *
 * Invariant: the buffers of a read are released only after it has ended, and never after a fetch has taken them.
 */
import type { Claim, Lease, MessageBudget, Timer, Timers } from '@fleetmq/shared';

const keptMs = 1_000;

interface ReadAhead<Result> {
  /** Resolves with undefined if the read has failed. */
  readonly result: Promise<Result | undefined>;
  readonly leases: readonly Lease[];
  readonly claim: Claim;
  readonly expiry: Timer;
}

export class ReadAheads<Result extends { readonly bytes: number }> {
  readonly #memory: MessageBudget;
  readonly #timers: Timers;
  readonly #reads = new Map<object, ReadAhead<Result>>();

  constructor(memory: MessageBudget, timers: Timers) {
    this.#memory = memory;
    this.#timers = timers;
  }

  /** Does nothing if memory is short. `read` adds the buffers of its result to `leases`. */
  start(owner: object, bytesMax: number, read: (leases: Lease[]) => Promise<Result>): void {
    this.drop(owner);
    // This memory must not count against the connection.
    const claim = this.#memory.claim(this);
    if (!this.#fits(bytesMax) || !claim.reserve(bytesMax)) return;
    const leases: Lease[] = [];
    const result = read(leases)
      .then((own) =>
        (own.bytes <= bytesMax || this.#fits(own.bytes - bytesMax)) && claim.reserve(own.bytes) ? own : undefined,
      )
      // The real fetch repeats the read, and reports its error.
      .catch(() => undefined);
    this.#reads.set(owner, { result, leases, claim, expiry: this.#timers.after(keptMs, () => this.drop(owner)) });
    void result.then((own) => {
      if (own === undefined && this.#reads.get(owner)?.result === result) this.drop(owner);
    });
  }

  /** Returns the pending result, which is valid only if `take` then succeeds. */
  peek(owner: object): Promise<Result | undefined> | undefined {
    return this.#reads.get(owner)?.result;
  }

  /** Transfers the buffers of a finished read to the caller. Returns undefined if the read has been dropped. */
  take(owner: object): readonly Lease[] | undefined {
    const read = this.#remove(owner);
    read?.claim.release();
    return read?.leases;
  }

  drop(owner: object): void {
    const read = this.#remove(owner);
    void read?.result.then(() => {
      read.claim.release();
      for (const lease of read.leases) lease.release();
    });
  }

  dropAllIfMemoryIsLow(): void {
    if (this.#memory.bytes > this.#memory.bytesMax / 2) for (const owner of this.#reads.keys()) this.drop(owner);
  }

  #fits(bytes: number): boolean {
    return this.#memory.bytes + bytes <= this.#memory.bytesMax / 4;
  }

  #remove(owner: object): ReadAhead<Result> | undefined {
    const read = this.#reads.get(owner);
    this.#reads.delete(owner);
    read?.expiry.cancel();
    return read;
  }
}
