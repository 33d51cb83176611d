/**
 * Decides how many records an event feed may send. A feed that resumes also gets the records that its rate would have allowed
 * while it was interrupted, so catching up skips nothing that an uninterrupted feed would have sent at a steady rate.
 *
 * The credit lasts until it is used, because after a restart, producers may deliver their backlog later than the feed resumes.
 */
import { TokenBucket } from '@fleetmq/shared';

const creditMsMax = 60_000;

export class FeedLimit {
  readonly #bucket: TokenBucket;
  /** In records. */
  #credit: number;

  constructor(perSecond: number, unusedMs: number, nowMs: number) {
    this.#bucket = new TokenBucket({ burst: perSecond, perSecond }, nowMs);
    // The previous gateway's clock may be ahead of this one's.
    const creditMs = Math.min(Math.max(0, unusedMs), creditMsMax);
    this.#credit = Math.floor((perSecond * creditMs) / 1_000);
  }

  /** The credit that is left, as a time. A cursor carries it, so that a second interruption does not lose it. */
  get unusedMs(): number {
    return (1_000 * this.#credit) / this.#bucket.rate.perSecond;
  }

  available(nowMs: number): number {
    return Math.floor(this.#bucket.balance(nowMs)) + this.#credit;
  }

  take(nowMs: number): void {
    if (this.#credit > 0 && this.#bucket.balance(nowMs) < 1) this.#credit--;
    else this.#bucket.take(nowMs);
  }
}
