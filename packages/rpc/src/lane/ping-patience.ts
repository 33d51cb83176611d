/**
 * The adaptive PING timeout for an address. A PING is queued after earlier data, and on a slow link a large request can take
 * longer than the normal timeout. A client that dropped the connection each time would resend that request forever, so each
 * timeout doubles the limit, and faster responses reduce it again.
 */

/** The maximum, as a multiple of the configured timeout. */
const patienceMax = 8;

export class PingPatience {
  readonly #leastMs: number;
  #ms: number;

  constructor(leastMs: number) {
    this.#leastMs = leastMs;
    this.#ms = leastMs;
  }

  get ms(): number {
    return this.#ms;
  }

  noteLoss(): void {
    this.#ms = Math.min(this.#ms * 2, this.#leastMs * patienceMax);
  }

  noteAnswer(afterMs: number): void {
    this.#ms = Math.max(this.#leastMs, Math.min(this.#ms, Math.max(afterMs * 2, this.#ms / 2)));
  }
}
