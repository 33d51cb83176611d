/**
 * Limits the bytes per second of a sequence of messages. A message is sent whenever there is credit and may overdraw
 * it, and the next one waits until the debt is repaid. No message is therefore too large to send, and any `t` seconds
 * carry at most `(t + 1/10) * bytesPerSecond` bytes plus one message.
 */

/** The most credit that accumulates while nothing is sent, in seconds. */
const burstSeconds = 0.1;

export class Throttle {
  #bytesPerSecond: number;
  #credit: number;
  #atMs: number;

  /** `bytesPerSecond` must be positive. */
  constructor(bytesPerSecond: number, nowMs: number) {
    this.#bytesPerSecond = bytesPerSecond;
    this.#credit = bytesPerSecond * burstSeconds;
    this.#atMs = nowMs;
  }

  get bytesPerSecond(): number {
    return this.#bytesPerSecond;
  }

  /** Changes the rate from now on. Any debt remains. */
  limit(bytesPerSecond: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#bytesPerSecond = bytesPerSecond;
  }

  /** Returns the earliest time at which the next message may be sent, which is `nowMs` or later. */
  readyAtMs(nowMs: number): number {
    this.#refill(nowMs);
    return this.#credit > 0 ? nowMs : nowMs + Math.ceil((1 - this.#credit) / (this.#bytesPerSecond / 1_000));
  }

  spend(bytes: number, nowMs: number): void {
    this.#refill(nowMs);
    this.#credit -= bytes;
  }

  #refill(nowMs: number): void {
    const refill = ((nowMs - this.#atMs) / 1_000) * this.#bytesPerSecond;
    this.#credit = Math.min(this.#bytesPerSecond * burstSeconds, this.#credit + refill);
    this.#atMs = nowMs;
  }
}
