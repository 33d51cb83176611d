/**
 * A rate limiter that allows `burst` tokens at once and `perSecond` tokens per second after that. It can go into debt, so
 * no cost is too large, and the debt is repaid before tokens are available again. The caller passes a monotonic time.
 */
export interface TokenRate {
  readonly burst: number;
  /** Must be positive. */
  readonly perSecond: number;
}

export class TokenBucket {
  #rate: TokenRate;
  #tokens: number;
  #atMs: number;

  /** The bucket starts full. */
  constructor(rate: TokenRate, nowMs: number) {
    this.#rate = rate;
    this.#tokens = rate.burst;
    this.#atMs = nowMs;
  }

  get rate(): TokenRate {
    return this.#rate;
  }

  /** Changes the rate from now on. Any debt remains. */
  setRate(rate: TokenRate, nowMs: number): void {
    this.balance(nowMs);
    this.#rate = rate;
  }

  /** Returns the tokens in the bucket, which are negative while it is in debt. */
  balance(nowMs: number): number {
    const refill = ((nowMs - this.#atMs) / 1_000) * this.#rate.perSecond;
    this.#tokens = Math.min(this.#rate.burst, this.#tokens + refill);
    this.#atMs = nowMs;
    return this.#tokens;
  }

  /** Always takes `cost` tokens, and returns false if that leaves the bucket in debt. */
  take(nowMs: number, cost = 1): boolean {
    this.#tokens = this.balance(nowMs) - cost;
    return this.#tokens >= 0;
  }

  /** Returns the time until the debt is repaid, or 0 if there is none. */
  debtMs(nowMs: number): number {
    return (1_000 * Math.max(0, -this.balance(nowMs))) / this.#rate.perSecond;
  }
}
