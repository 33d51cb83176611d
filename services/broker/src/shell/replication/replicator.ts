/**
 * The leader's side of replication. Each follower broker has one link, which pushes all the partitions that it follows
 * from this broker. This file assigns partitions to links, and follower-link.ts transfers the data.
 *
 * A feed exists exactly while this broker leads the partition and the other broker is one of its replicas. A high
 * watermark that advances without new data is sent on a periodic tick, so that a busy partition does not send two
 * messages where one will do. The tick runs only while such an update may be pending or a feed is paused.
 */
import { Alarm } from '../alarm.ts';
import type { Replica } from '../partitions/replica.ts';
import { CatchUpThrottles } from './catch-up-throttles.ts';
import type { SentTotals } from './feed-messages.ts';
import { FollowerLink } from './follower-link.ts';
import type { ReplicatorOptions } from './link-options.ts';

export class Replicator implements AsyncDisposable {
  readonly #options: ReplicatorOptions;
  readonly #links = new Map<number, FollowerLink>();
  readonly #ticker: Alarm;
  readonly #throttles: CatchUpThrottles;
  readonly #sent: SentTotals = { bytes: 0, messages: 0 };
  #stopped = false;

  constructor(options: ReplicatorOptions) {
    this.#options = options;
    this.#throttles = new CatchUpThrottles(options);
    this.#ticker = new Alarm({ ...options, onRing: (nowMs) => this.#tick(nowMs) });
  }

  /** Returns the batch bytes and the number of messages that all links have sent, including those that are closed. */
  totals(): Readonly<SentTotals> {
    return { ...this.#sent };
  }

  /** Returns how many bytes a follower has of a log that this broker leads. */
  copiedBytesOf(replica: Replica, brokerId: number): number {
    return this.#links.get(brokerId)?.copiedBytesOf(replica) ?? 0;
  }

  /** Reconciles the feeds after the replica's role or its followers may have changed. */
  refresh(replica: Replica): void {
    if (this.#stopped) return;
    const wanted = new Set(replica.state.leader?.followerIds ?? []);
    for (const [brokerId, link] of this.#links) if (!wanted.has(brokerId)) link.remove(replica);
    // The next tick closes the links that are now empty, unless they are needed again before then.
    this.#ticker.within(this.#options.limits.tickMs);
    for (const brokerId of wanted) this.#linkTo(brokerId).add(replica);
  }

  /** Call this when the replica's log has grown or its high watermark has advanced. */
  onProgress(replica: Replica): void {
    const { leader } = replica.state;
    if (leader === undefined) return;
    for (const brokerId of leader.followerIds) this.#links.get(brokerId)?.notify(replica);
  }

  /** Call this when a broker has registered again, changed its address or come into service. */
  onBrokerChanged(brokerId: number): void {
    this.#links.get(brokerId)?.onBrokerChanged();
  }

  async stop(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    this.#ticker[Symbol.dispose]();
    await Promise.all([...this.#links.values()].map((link) => link.stop()));
    this.#links.clear();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #linkTo(brokerId: number): FollowerLink {
    let link = this.#links.get(brokerId);
    if (link === undefined) {
      const shared = { ticker: this.#ticker, throttles: this.#throttles, sent: this.#sent };
      link = new FollowerLink(brokerId, this.#options, shared);
      this.#links.set(brokerId, link);
    }
    return link;
  }

  #tick(nowMs: number): number {
    let nextMs = Number.POSITIVE_INFINITY;
    for (const [brokerId, link] of this.#links) {
      if (link.isEmpty) {
        this.#links.delete(brokerId);
        void link.stop();
      } else nextMs = Math.min(nextMs, link.tick(nowMs));
    }
    // A tick visits every feed, so thousands of feeds whose pauses end at different times must not cause a tick each.
    return Math.max(nextMs, nowMs + this.#options.limits.tickMs);
  }
}
