/** What an end user's writes share. They have an idempotency key instead of a producer ID, and get the server's time. */
import { DomainError, randomId } from '@fleetmq/shared';
import type { ClientPorts } from '../rpc/ports.ts';
import type { OutgoingRecord } from './batch.ts';

/** A partition remembers a key for at least 2 minutes, and an attempt takes time to arrive. */
const retriesMaxMs = 90_000;

export class IdempotencyKey {
  readonly #clock: ClientPorts['clock'];
  readonly #text: string;
  #since = { monotonicMs: 0, wallMs: 0 };

  constructor({ clock, random }: ClientPorts) {
    this.#clock = clock;
    this.#text = randomId(random);
  }

  /** Returns the key for the next attempt. Throws TIMEOUT if the leader may have forgotten an attempt that it has written. */
  use(mayBeWritten: boolean): string {
    // The monotonic clock stops while a laptop sleeps.
    const [monotonicMs, wallMs] = [this.#clock.monotonicMs(), this.#clock.wallMs()];
    if (!mayBeWritten) this.#since = { monotonicMs, wallMs };
    if (Math.max(monotonicMs - this.#since.monotonicMs, wallMs - this.#since.wallMs) < retriesMaxMs) return this.#text;
    const text = `the write was not confirmed within ${retriesMaxMs} ms, after which a retry could duplicate it`;
    throw new DomainError('TIMEOUT', text, { retriable: false, outcomeUnknown: true });
  }
}

export function assertServerTime({ hasOwnTime }: OutgoingRecord): void {
  if (!hasOwnTime) return;
  throw new DomainError(
    'INVALID_REQUEST',
    "an end user's record gets the server's time: put your own timestamp in its value",
  );
}
