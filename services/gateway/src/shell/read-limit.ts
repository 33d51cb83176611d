/**
 * Limits the memory of one method's reads that are in flight, whose size is not known yet. Each reserves what the method's
 * responses have needed lately. Every method has its own limit, so that one whose server is down delays no other.
 * Connections whose last response was small go first, so that a crowd of large reads does not delay them.
 */
import type { RawContext, RawMessage } from '@fleetmq/rpc';
import { sizeOf } from '@fleetmq/rpc';
import type { Clock, Timers } from '@fleetmq/shared';
import { MessageBudget } from '@fleetmq/shared';

/** The reservation follows a large response at once, and shrinks with each smaller one. */
const expected = { min: 384 * 1024, max: 4 * 2 ** 20, decay: 0.95 };
/** A read that has taken twice this is probably waiting for a failover, and no longer holds up others. Large ones are slower. */
const patienceMs = { small: 125, large: 2_500 };

export class ReadLimit {
  readonly #budget: MessageBudget;
  #expectedBytes = expected.min;

  constructor(bytesMax: number, { clock, timers }: { readonly clock: Clock; readonly timers: Timers }) {
    const isSmall = (): boolean => this.#expectedBytes === expected.min;
    this.#budget = new MessageBudget({
      bytesMax,
      clock,
      timers,
      get patienceMs(): number {
        return isSmall() ? patienceMs.small : patienceMs.large;
      },
    });
  }

  async run(call: Pick<RawContext, 'connection' | 'signal'>, read: () => Promise<RawMessage>): Promise<RawMessage> {
    const claim = this.#budget.claim(call.connection);
    // The expected size may have grown during the wait.
    while (!claim.reserve(this.#expectedBytes)) await claim.wait(this.#expectedBytes, call.signal);
    try {
      const response = await read();
      const recentBytes = Math.max(sizeOf(response), Math.floor(expected.decay * this.#expectedBytes));
      this.#expectedBytes = Math.min(expected.max, Math.max(expected.min, recentBytes));
      claim.release(sizeOf(response) < expected.min);
      return response;
    } finally {
      claim.release();
    }
  }
}
