/**
 * Schedules the feeds on a link. Each feed with data to send is queued at most once, so no partition starves another.
 * In-sync feeds go first, because acknowledgments wait for them. Feeds that are catching up are throttled and have a
 * separate window, so that their in-flight data does not block the others.
 *
 * Invariant: a lane's `inFlightBytes` is the sum of its feeds' `laneBytes`. A feed that becomes in sync switches lanes,
 * even while a response is being handled, and is no longer throttled.
 */
import type { CatchUpThrottles } from './catch-up-throttles.ts';
import type { Feed } from './feed.ts';

export interface TurnLimits {
  /** Unanswered batch bytes of one link, for in-sync followers. Default 16 MiB. */
  readonly linkWindowBytes: number;
  /**
   * The same for followers that catch up. Default 512 KiB: what in-sync followers get comes behind it, on the wire and on the
   * follower's disk, and acknowledgments wait for that. One batch may be larger.
   */
  readonly catchUpWindowBytes: number;
}

const nothing = { inFlightBytes: 0 };

interface Lane {
  ready: Feed[];
  inFlightBytes: number;
}

export class SendTurns {
  readonly #followerId: number;
  readonly #limits: TurnLimits;
  readonly #throttles: CatchUpThrottles;
  readonly #inSync: Lane = { ready: [], inFlightBytes: 0 };
  readonly #catchUp: Lane = { ready: [], inFlightBytes: 0 };
  /** Throttles hold up all that catch up, thousands perhaps: nobody looks again before `settle`, or until one more comes. */
  #isHeldUp = false;

  constructor(followerId: number, limits: TurnLimits, throttles: CatchUpThrottles) {
    this.#followerId = followerId;
    this.#limits = limits;
    this.#throttles = throttles;
  }

  /** Whether a feed waits for its turn. */
  get isWaiting(): boolean {
    return this.#inSync.ready.length > 0 || this.#catchUp.ready.length > 0;
  }

  /** The feed has something to send. False: it waits already, and what held it up still does. */
  add(feed: Feed): boolean {
    if (feed.isReady) return feed.isCatchUp && this.#settle(feed);
    this.#settle(feed);
    feed.isReady = true;
    this.#wait(feed);
    return true;
  }

  /** Whose turn it is; undefined: nobody's, as long as the windows and throttles stand as they do. */
  next(nowMs: number): Feed | undefined {
    const feed = this.#nextInSync() ?? this.#nextCatchUp(nowMs);
    if (feed !== undefined) feed.isReady = false;
    return feed;
  }

  /** Whether a throttle alone holds feeds up: then they are to be looked at again soon. */
  get isThrottled(): boolean {
    return this.#catchUp.ready.length > 0 && this.#catchUp.inFlightBytes < this.#limits.catchUpWindowBytes;
  }

  /** Time has passed. Feeds whose follower has come into sync while a throttle held them up are held up no more. */
  settle(): void {
    this.#isHeldUp = false;
    for (const feed of this.#catchUp.ready.filter(({ isInSync }) => isInSync)) this.#settle(feed);
  }

  /** Batch bytes of the next message at most. */
  messageBytes(feed: Feed, bytesMax: number): number {
    if (!feed.isCatchUp) return bytesMax;
    // Two under way: the next one is there when the follower has the first on its disk.
    const halfWindow = Math.ceil(this.#limits.catchUpWindowBytes / 2);
    return this.#throttles.messageBytes(feed.replica, this.#followerId, Math.min(bytesMax, halfWindow));
  }

  /** A message went out. */
  sent(feed: Feed, bytes: number): void {
    this.count(feed);
    if (feed.isCatchUp && bytes > 0) this.#throttles.spend(feed.replica, this.#followerId, bytes);
  }

  /** What this feed has in flight may have changed. */
  count(feed: Feed): void {
    const { inFlightBytes } = feed.isRemoved ? nothing : feed.progress;
    this.#laneOf(feed).inFlightBytes += inFlightBytes - feed.laneBytes;
    feed.laneBytes = inFlightBytes;
  }

  #nextInSync(): Feed | undefined {
    const { ready, inFlightBytes } = this.#inSync;
    return inFlightBytes < this.#limits.linkWindowBytes ? ready.shift() : undefined;
  }

  #nextCatchUp(nowMs: number): Feed | undefined {
    const { ready } = this.#catchUp;
    if (!this.isThrottled || this.#isHeldUp || !this.#throttles.isOpen(nowMs)) return undefined;
    const position = ready.findIndex(({ replica }) => this.#throttles.isOpenFor(replica, this.#followerId, nowMs));
    this.#isHeldUp = position < 0;
    return this.#isHeldUp ? undefined : ready.splice(position, 1)[0];
  }

  #wait(feed: Feed): void {
    if (feed.isCatchUp) this.#isHeldUp = false;
    this.#laneOf(feed).ready.push(feed);
  }

  #laneOf({ isCatchUp }: Feed): Lane {
    return isCatchUp ? this.#catchUp : this.#inSync;
  }

  /** Puts the feed into the lane in which it belongs now. False: it is there. */
  #settle(feed: Feed): boolean {
    const isCatchUp = !feed.isInSync;
    if (feed.isCatchUp === isCatchUp) return false;
    const { laneBytes } = feed;
    const before = this.#laneOf(feed);
    before.inFlightBytes -= laneBytes;
    feed.isCatchUp = isCatchUp;
    const after = this.#laneOf(feed);
    after.inFlightBytes += laneBytes;
    if (!feed.isReady) return true;
    before.ready.splice(before.ready.indexOf(feed), 1);
    this.#wait(feed);
    return true;
  }
}
