/**
 * The leader's link to one follower broker: a single ReplicateStream, with a feed (feed.ts) for each partition. One
 * loop reads the logs and sends, and another receives the responses.
 *
 * Feeds with data to send take turns (send-turns.ts). Pending bytes are bounded by the feeds' windows, the link's
 * windows and the transport's send buffer. The small messages of all ready feeds share a request (message-group.ts),
 * which never waits for a timer or a disk read.
 *
 * Losing the stream costs only time: it is reopened with a backoff, and the feeds probe again. Until its next response,
 * the follower does not count as caught up. A stream is considered lost when nothing arrives, not even a heartbeat
 * response (peer-heartbeat.ts).
 */
import { BrokerReplicationService } from '@fleetmq/gen/broker/replication';
import type { RawBidiCall } from '@fleetmq/rpc';
import { backoffMs, isDomainError, SupervisedTask } from '@fleetmq/shared';
import { decodeReplicateAnswers, type ReplicateAnswer } from '../../wire/replicate.ts';
import type { Alarm } from '../alarm.ts';
import type { Replica } from '../partitions/replica.ts';
import { Wakeup } from '../wakeup.ts';
import { askPeer } from './ask-peer.ts';
import type { CatchUpThrottles } from './catch-up-throttles.ts';
import { Feed } from './feed.ts';
import { FeedAnswers } from './feed-answers.ts';
import { FeedMessages, type SentTotals } from './feed-messages.ts';
import type { FollowerAddress, ReplicatorOptions } from './link-options.ts';
import { MessageGroup } from './message-group.ts';
import { PeerHeartbeat } from './peer-heartbeat.ts';
import { SendTurns } from './send-turns.ts';

/** The parts that all links of a broker share. */
export interface LinkParts {
  /** Set whenever something waits for time to pass. It calls `tick` when it fires. */
  readonly ticker: Pick<Alarm, 'at' | 'within'>;
  readonly throttles: CatchUpThrottles;
  readonly sent: SentTotals;
}

export class FollowerLink {
  readonly #brokerId: number;
  readonly #options: ReplicatorOptions;
  readonly #ticker: Pick<Alarm, 'at' | 'within'>;
  readonly #feeds = new Map<Replica, Feed>();
  readonly #byTopic = new Map<string, Map<number, Feed>>();
  readonly #turns: SendTurns;
  readonly #wakeup = new Wakeup();
  readonly #messages: FeedMessages;
  readonly #answers: FeedAnswers;
  readonly #heartbeat: PeerHeartbeat;
  /** Each round is one stream. The task starts with the first feed. */
  #task: SupervisedTask | undefined;
  #call: RawBidiCall | undefined;
  #brokerEpoch = 0;
  #isSilent = false;
  #awaitsTick = false;

  constructor(brokerId: number, options: ReplicatorOptions, { ticker, throttles, sent }: LinkParts) {
    this.#brokerId = brokerId;
    this.#options = options;
    this.#ticker = ticker;
    this.#turns = new SendTurns(brokerId, options.limits, throttles);
    this.#messages = new FeedMessages(brokerId, options, {
      ticker,
      sent,
      turns: this.#turns,
      again: (feed) => this.#markReady(feed),
    });
    this.#answers = new FeedAnswers(options);
    this.#heartbeat = new PeerHeartbeat({
      ...options,
      ask: (signal) => askPeer(options, { brokerId, brokerEpoch: this.#brokerEpoch }, signal),
      onSilent: ({ code, message }) => {
        options.logger.warn(
          { follower: brokerId, code, reason: message },
          'follower not responding; closing its stream',
        );
        this.#call?.close();
      },
    });
  }

  get isEmpty(): boolean {
    return this.#feeds.size === 0;
  }

  /**
   * Starts replicating the partition. An existing feed is replaced if it is from an older leader epoch or the follower
   * has been removed and added again since.
   */
  add(replica: Replica): void {
    const { leader } = replica.state;
    const log = replica.log;
    if (leader === undefined || log === undefined) return;
    const { leaderEpoch } = leader;
    const sinceEpoch = leader.sinceEpochOf(this.#brokerId);
    const known = this.#feeds.get(replica);
    if (known?.leaderEpoch === leaderEpoch && known.sinceEpoch === sinceEpoch) {
      // The follower is waiting for permission to rebuild, and will have an empty log soon after it arrives.
      if (leader.mayRebuild(this.#brokerId)) known.progress.resetBackoff();
      this.#markReady(known);
      return;
    }
    this.remove(replica);
    const isDemoted = (): boolean => this.#options.isDemoted?.(replica, this.#brokerId) === true;
    const place = { isDemoted, followerId: this.#brokerId, leaderEpoch, sinceEpoch, endOffset: log.endOffset };
    const feed = new Feed(replica, place, this.#options.limits);
    if (this.#isSilent) replica.onFollowerSilent(this.#brokerId, this.#heartbeat.heardAtMs);
    this.#feeds.set(replica, feed);
    this.#byTopic.getOrInsertComputed(replica.topicId, () => new Map()).set(replica.partition, feed);
    this.#markReady(feed);
    this.#task ??= this.#start();
  }

  remove(replica: Replica): void {
    const feed = this.#feeds.get(replica);
    if (feed === undefined) return;
    feed.isRemoved = true;
    this.#turns.count(feed);
    this.#feeds.delete(replica);
    const byPartition = this.#byTopic.get(replica.topicId);
    if (byPartition?.get(replica.partition) === feed) byPartition.delete(replica.partition);
    if (byPartition?.size === 0) this.#byTopic.delete(replica.topicId);
  }

  /** Signals that the partition may have something to send. A watermark update without data waits for the tick. */
  notify(replica: Replica): void {
    const feed = this.#feeds.get(replica);
    if (feed === undefined || (feed.isReady && !feed.isCatchUp)) return;
    const { progress } = feed;
    if (progress.state === 'probe' || progress.nextOffset < replica.sendableEnd) this.#markReady(feed);
    else this.#tickSoon();
  }

  /** Returns how many bytes of the partition's log the follower has. */
  copiedBytesOf(replica: Replica): number {
    return this.#feeds.get(replica)?.copiedBytes ?? 0;
  }

  /** Checks everything that waits for time to pass. Returns when to check next, or infinity if nothing is waiting. */
  tick(nowMs: number): number {
    this.#awaitsTick = false;
    let nextMs = Number.POSITIVE_INFINITY;
    for (const feed of this.#feeds.values()) {
      const { pausedUntilMs } = feed.progress;
      if (pausedUntilMs > nowMs) nextMs = Math.min(nextMs, pausedUntilMs);
      else if (!feed.isReady && feed.hasWork(nowMs)) this.#markReady(feed);
      else if (feed.watermarkDueAtMs > nowMs) nextMs = Math.min(nextMs, feed.watermarkDueAtMs);
    }
    if (this.#call === undefined || !this.#turns.isThrottled) return nextMs;
    this.#turns.settle();
    this.#wakeup.set();
    return Math.min(nextMs, nowMs + this.#options.limits.tickMs);
  }

  /** Called when the follower registers again or otherwise changes. A link that is backing off retries immediately. */
  onBrokerChanged(): void {
    const epoch = this.#options.addressOf(this.#brokerId)?.brokerEpoch ?? 0;
    if (epoch !== this.#brokerEpoch) this.#call?.close();
    this.#task?.tick();
  }

  async stop(): Promise<void> {
    const stopped = this.#task?.stop();
    this.#call?.close();
    await stopped;
  }

  /** Runs several times per batch, so it avoids reading the clock. */
  #tickSoon(): void {
    if (!this.#awaitsTick) this.#ticker.within(this.#options.limits.tickMs);
    this.#awaitsTick = true;
  }

  #markReady(feed: Feed): void {
    if (this.#turns.add(feed) && this.#call !== undefined) this.#wakeup.set();
  }

  #start(): SupervisedTask {
    const { clock, timers, logger, limits, random } = this.#options;
    let failures = 0;
    const task = new SupervisedTask({ name: 'replication', clock, logger }, async (signal) => {
      const address = this.#options.addressOf(this.#brokerId);
      const hasResponded = address !== undefined && (await this.#stream(address, signal));
      failures = hasResponded ? 0 : failures + 1;
    });
    const delayMs = (): number => backoffMs(Math.max(1, failures), limits.reconnect, random);
    task.start({ timers, delayMs, firstDelayMs: Number.POSITIVE_INFINITY }).tick();
    return task;
  }

  /** Runs one stream until it ends, and returns whether the follower responded at all. */
  async #stream(address: FollowerAddress, signal: AbortSignal): Promise<boolean> {
    const { logger, transportOf } = this.#options;
    if (address.brokerEpoch !== this.#brokerEpoch) {
      for (const { progress } of this.#feeds.values()) progress.resetBackoff();
    }
    this.#brokerEpoch = address.brokerEpoch;
    this.#realignAll();
    let answers = 0;
    const call = transportOf(address.url).rawBidi(BrokerReplicationService.method.replicateStream, { signal });
    this.#call = call;
    this.#heartbeat.start();
    const sending = this.#sendAll(call);
    try {
      for await (const bytes of call.responses) {
        answers++;
        this.#onHeard();
        const nowMs = this.#options.clock.monotonicMs();
        for (const answer of decodeReplicateAnswers(bytes)) this.#onAnswer(answer, nowMs);
      }
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (!signal.aborted) {
        const fields = { follower: this.#brokerId, url: address.url, code: error.code, reason: error.message };
        logger.debug(fields, 'replication stream to a follower ended');
        if (answers > 0) this.#options.onClosed?.(this.#brokerId);
      }
    } finally {
      this.#call = undefined;
      call.close();
      this.#heartbeat.stop();
      this.#onSilent();
      this.#wakeup.set();
      await sending;
    }
    return answers > 0;
  }

  async #sendAll(call: RawBidiCall): Promise<void> {
    const group = new MessageGroup();
    try {
      while (this.#call === call) {
        const feed = this.#fill(group);
        const { isEmpty, isFull } = group;
        if (!isEmpty && !call.send(group.take(this.#options.buffers))) await call.drained();
        if (feed !== undefined) await this.#sendAlone(call, feed);
        else if (!isFull) {
          if (this.#turns.isThrottled) this.#tickSoon();
          await this.#wakeup.wait();
        }
      }
    } catch (error) {
      // The receive loop sees the call's error too, and ends the stream.
      if (!isDomainError(error)) throw error;
    }
  }

  /** Adds the messages of ready feeds to the group. Stops at a feed that needs its own request, and returns it. */
  #fill(group: MessageGroup): Feed | undefined {
    const nowMs = this.#options.clock.monotonicMs();
    while (!group.isFull) {
      const feed = this.#turns.next(nowMs);
      if (feed === undefined) break;
      if (!feed.isCurrent || !feed.hasWork(nowMs)) continue;
      if (!this.#messages.addSmall(feed, nowMs, group)) return feed;
    }
    return undefined;
  }

  async #sendAlone(call: RawBidiCall, feed: Feed): Promise<void> {
    const message = await this.#messages.next(feed);
    if (message === undefined || this.#call !== call) return;
    if (!call.send(message)) await call.drained();
    if (feed.hasWork(this.#options.clock.monotonicMs())) this.#markReady(feed);
  }

  #onAnswer(answer: ReplicateAnswer, nowMs: number): void {
    const feed = this.#byTopic.get(answer.topicId)?.get(answer.partition);
    if (feed === undefined || !feed.isCurrent) return;
    const { progress } = feed;
    const context = { followerId: this.#brokerId, nowMs, nextCorrelationId: this.#messages.nextCorrelationId };
    this.#answers.take(feed, answer, context);
    this.#turns.count(feed);
    if (progress.pausedUntilMs > nowMs) this.#ticker.at(progress.pausedUntilMs);
    if (feed.isCurrent && feed.hasWork(nowMs)) this.#turns.add(feed);
    else if (feed.watermarkDueAtMs > nowMs) this.#tickSoon();
    // The response freed capacity in the link's window, so wake the feeds that were waiting for it, including this one.
    if (this.#turns.isWaiting) this.#wakeup.set();
  }

  #onHeard(): void {
    this.#heartbeat.heard();
    if (!this.#isSilent) return;
    this.#isSilent = false;
    for (const replica of this.#feeds.keys()) replica.onFollowerHeard(this.#brokerId);
  }

  #onSilent(): void {
    if (this.#isSilent) return;
    this.#isSilent = true;
    const { heardAtMs } = this.#heartbeat;
    for (const replica of this.#feeds.keys()) replica.onFollowerSilent(this.#brokerId, heardAtMs);
  }

  /** Makes every feed probe again, because messages in flight on the old stream may or may not have arrived. */
  #realignAll(): void {
    for (const feed of this.#feeds.values()) {
      feed.progress.onDisconnected(feed.likelyPlace, this.#messages.nextCorrelationId);
      this.#turns.count(feed);
      this.#markReady(feed);
    }
  }
}
