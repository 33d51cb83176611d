/**
 * A partition leader's record of one follower in one leader epoch: its durable end, the registration that confirmed it,
 * when it was last caught up and whether it is reachable. leader.ts uses this to make ISR decisions; none are made
 * here.
 *
 * A durable end counts only under the registration that confirmed it, and only until the follower's log fails or it is
 * removed from the replicas, because it may then come back empty (P14). An unresponsive follower does not count as
 * caught up, even if it had everything when it stopped responding.
 */
import { unconfirmed } from './high-watermark.ts';

export class FollowerAccount {
  /**
   * The partition epoch in which the follower was added to the replicas, or 0 if its log is known to be that of an
   * in-sync replica.
   */
  readonly sinceEpoch: number;
  #durableEnd: number = unconfirmed;
  /** The registration under which `durableEnd` was confirmed, or 0 if there is none. */
  #brokerEpoch = 0;
  /** The follower's confirmed log start offset. */
  #startOffset = 0;
  /** The last time at which the follower had everything that the leader had. */
  #caughtUpAtMs: number;
  /** Once the follower reaches `markEnd`, it counts as having been caught up at `markAtMs`. */
  #markEnd: number;
  #markAtMs: number;
  #isSilent = false;
  #isFailed = false;
  #isFull = false;

  /** `leaderEnd` is the leader's durable end. */
  constructor(leaderEnd: number, nowMs: number, sinceEpoch = 0) {
    this.sinceEpoch = sinceEpoch;
    this.#caughtUpAtMs = nowMs;
    this.#markEnd = leaderEnd;
    this.#markAtMs = nowMs;
  }

  get durableEnd(): number {
    return this.#durableEnd;
  }

  get brokerEpoch(): number {
    return this.#brokerEpoch;
  }

  get startOffset(): number {
    return this.#startOffset;
  }

  /** Whether the follower has not responded since its stream ended. */
  get isSilent(): boolean {
    return this.#isSilent;
  }

  /** Whether the follower's log has failed and it has not yet responded with a new one. */
  get isFailed(): boolean {
    return this.#isFailed;
  }

  /** Whether the follower has refused records for lack of space, and still lacks them. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Records the durable end that the follower reported. Ignores an older registration and returns false for it. */
  onDurable(end: number, brokerEpoch: number): boolean {
    if (brokerEpoch < this.#brokerEpoch) return false;
    this.onRestarted(brokerEpoch);
    if (end > this.#durableEnd) this.#isFull = false;
    this.#durableEnd = Math.max(this.#durableEnd, end);
    this.#isFailed = false;
    return true;
  }

  onStart(startOffset: number): void {
    this.#startOffset = Math.max(this.#startOffset, startOffset);
  }

  /** Discards what the follower had confirmed if it has registered again. */
  onRestarted(brokerEpoch: number): void {
    if (brokerEpoch <= this.#brokerEpoch) return;
    this.#brokerEpoch = brokerEpoch;
    this.#durableEnd = unconfirmed;
    this.#isFailed = false;
  }

  onFailed(): void {
    this.#durableEnd = unconfirmed;
    this.#isFailed = true;
  }

  onFull(): void {
    this.#isFull = true;
  }

  /** Records that the follower last responded at `heardAtMs`. It cannot count as caught up at any later time. */
  onSilent(heardAtMs: number, leaderEnd: number): void {
    if (this.#isSilent) return;
    const hadAll = this.#durableEnd >= leaderEnd;
    this.#caughtUpAtMs = hadAll ? heardAtMs : Math.min(this.#caughtUpAtMs, heardAtMs);
    this.#isSilent = true;
  }

  onHeard(): void {
    this.#isSilent = false;
  }

  /** A follower that has everything is caught up now. One that has reached the last mark was caught up at the mark. */
  noteProgress(leaderEnd: number, nowMs: number): void {
    if (this.#isSilent) return;
    if (this.#durableEnd >= leaderEnd) this.#isFull = false;
    if (this.#durableEnd >= leaderEnd) this.#caughtUpAtMs = nowMs;
    else if (this.#durableEnd >= this.#markEnd) this.#caughtUpAtMs = Math.max(this.#caughtUpAtMs, this.#markAtMs);
    else return;
    this.#markEnd = leaderEnd;
    this.#markAtMs = nowMs;
  }

  /** Leaves a period in which the partition was idle out of the follower's lag. */
  discount(idleMs: number, nowMs: number): void {
    this.#caughtUpAtMs = Math.min(nowMs, this.#caughtUpAtMs + idleMs);
    this.#markAtMs = Math.min(nowMs, this.#markAtMs + idleMs);
  }

  isLagging(nowMs: number, lagMaxMs: number): boolean {
    return this.#isFailed || nowMs - this.#caughtUpAtMs > lagMaxMs;
  }

  /** Whether the follower is responsive under the registration `liveEpoch` and has everything up to `end`. */
  hasAll(end: number, liveEpoch: number | undefined): boolean {
    if (this.#isSilent || this.#isFailed || this.#isFull) return false;
    if (this.#durableEnd === unconfirmed || this.#durableEnd < end) return false;
    return this.#brokerEpoch !== 0 && liveEpoch === this.#brokerEpoch;
  }
}
