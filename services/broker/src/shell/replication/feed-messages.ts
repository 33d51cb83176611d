/**
 * Builds the messages of one link by reading a feed's next batches from its log and adding the leader's state. Messages
 * are built one at a time, because their sequence numbers must increase in send order.
 *
 * The feed can change during the disk read, and batches that no longer match its position are not sent. A failed read
 * pauses the feed and is left to the replica to handle.
 */
import type { PartitionLog, ReadAnswer } from '@fleetmq/log';
import type { RawMessage } from '@fleetmq/rpc';
import { isDomainError } from '@fleetmq/shared';
import { encodeReplicate, type ReplicateMessage } from '../../wire/replicate.ts';
import type { Alarm } from '../alarm.ts';
import type { Feed, FeedPart } from './feed.ts';
import type { ReplicatorOptions } from './link-options.ts';
import { groupedBytesMax, type MessageGroup } from './message-group.ts';
import type { SendTurns } from './send-turns.ts';

/** The batch bytes and messages sent. */
export interface SentTotals {
  bytes: number;
  messages: number;
}

interface MessageParts {
  readonly sent: SentTotals;
  readonly turns: SendTurns;
  readonly ticker: Pick<Alarm, 'at'>;
  /** Requeues a feed that sent nothing in its turn but needs another. */
  readonly again: (feed: Feed) => void;
}

const nothing: Uint8Array = new Uint8Array(0);

export class FeedMessages {
  readonly #followerId: number;
  readonly #options: ReplicatorOptions;
  readonly #parts: MessageParts;
  #nextCorrelationId = 1;

  constructor(followerId: number, options: ReplicatorOptions, parts: MessageParts) {
    this.#followerId = followerId;
    this.#options = options;
    this.#parts = parts;
  }

  /** The correlation ID of the next message. All messages sent so far have lower ones. */
  get nextCorrelationId(): number {
    return this.#nextCorrelationId;
  }

  /**
   * Adds the next message of a feed that has work to the group, if all that it has to send is small and in memory.
   * Otherwise it changes nothing and returns false, and the caller must use `next`.
   */
  addSmall(feed: Feed, nowMs: number, group: MessageGroup): boolean {
    const { replica, progress } = feed;
    const { log } = replica;
    if (log === undefined || progress.needsReset || progress.nextOffset < log.startOffset) return false;
    const { from, request } = feed.next(log, this.#parts.turns.messageBytes(feed, groupedBytesMax));
    let read: ReadAnswer | undefined;
    if (request !== undefined) {
      const { upTo, maxBytes } = request;
      read = log.readRecent({ from, upTo, maxBytes, mustFit: true });
      if (read?.baseOffset !== from || read.nextOffset !== upTo) {
        read?.lease?.release();
        return false;
      }
      replica.onExposed(upTo);
    }
    const bytes = read?.bytes ?? nothing;
    const part = { bytes, baseOffset: from, nextOffset: request?.upTo ?? from, reset: false, producerState: nothing };
    const message = this.#build(feed, part, nowMs);
    if (message !== undefined) group.add(message, read?.lease);
    return message !== undefined;
  }

  /** Reads and encodes the feed's next message. Returns undefined if there is nothing to send after all. */
  async next(feed: Feed): Promise<RawMessage | undefined> {
    const { replica, progress } = feed;
    const { limits } = this.#options;
    const log = replica.log;
    if (log === undefined || !feed.isCurrent) return undefined;
    if (!feed.hasWork(this.#options.clock.monotonicMs())) return undefined;
    if (progress.nextOffset < log.startOffset) {
      progress.onLogStartPassed(log.startOffset, this.#nextCorrelationId);
      this.#parts.turns.count(feed);
    }
    const next = feed.next(log, this.#parts.turns.messageBytes(feed, limits.messageBytes));
    let read: ReadAnswer = { bytes: nothing, baseOffset: next.from, nextOffset: next.from };
    if (next.request !== undefined) {
      // Mark the records as exposed before the read, because a full disk may roll them back while it runs.
      replica.onExposed(next.request.upTo);
      try {
        read = await log.read(next.request);
      } catch (error) {
        return this.#onReadFailure(feed, error);
      }
      if (!feed.isStillAt(next)) {
        this.#parts.again(feed);
        return undefined;
      }
    }
    const { bytes, baseOffset, nextOffset, lease } = read;
    const { reset } = next;
    const producerState = reset ? this.#exportProducers(feed, log) : nothing;
    const part = { bytes, baseOffset, nextOffset, reset, producerState };
    const message = this.#build(feed, part, this.#options.clock.monotonicMs());
    return message && { pieces: encodeReplicate(message), release: () => lease?.release() };
  }

  #exportProducers({ replica }: Feed, log: PartitionLog): Uint8Array {
    const { bytes, omitted } = log.exportProducers();
    if (omitted) {
      this.#options.logger.warn(
        { partition: replica.name, followerId: this.#followerId, omitted },
        'a rebuilt replica will not recognize retries of the oldest deleted batches, whose state exceeds one message',
      );
    }
    return bytes;
  }

  /** Builds a message and counts it as sent. */
  #build(feed: Feed, part: FeedPart, nowMs: number): ReplicateMessage | undefined {
    const { replica, leaderEpoch } = feed;
    const log = replica.log;
    if (log === undefined) return undefined;
    const correlationId = this.#nextCorrelationId++;
    const { leader } = replica.state;
    const mayRebuild = leader?.mayRebuild(this.#followerId) === true;
    const message: ReplicateMessage = {
      clusterId: this.#options.clusterId(),
      leaderId: this.#options.localId,
      leaderBrokerEpoch: this.#options.brokerEpoch(),
      targetId: this.#followerId,
      topicId: replica.topicId,
      partition: replica.partition,
      leaderEpoch,
      baseOffset: part.baseOffset,
      previousEpoch: feed.previousEpoch(log, part),
      batches: part.bytes,
      highWatermark: replica.state.highWatermark,
      logStartOffset: log.startOffset,
      correlationId,
      reset: part.reset,
      leaderEndOffset: log.endOffset,
      mayRebuild,
      producerState: part.producerState,
      sincePartitionEpoch: mayRebuild ? leader.isr.partitionEpoch : feed.sinceEpoch,
      isReadByKey: replica.isReadByKey,
    };
    // Rounding makes the watermarks of many feeds due together, so that they share a request.
    const { watermarkMs } = this.#options.limits;
    feed.watermarkDueAtMs = (Math.ceil(nowMs / watermarkMs) + 1) * watermarkMs;
    feed.sent(log, part, correlationId);
    const bytes = part.bytes.length + part.producerState.length;
    this.#parts.turns.sent(feed, bytes);
    this.#parts.sent.bytes += bytes;
    this.#parts.sent.messages++;
    return message;
  }

  /**
   * If the log start has passed the feed's position, the next turn resets the follower. A disk error pauses the feed.
   */
  #onReadFailure(feed: Feed, error: unknown): undefined {
    if (!isDomainError(error)) throw error;
    if (error.code === 'OFFSET_OUT_OF_RANGE') {
      this.#parts.again(feed);
      return undefined;
    }
    const fields = { partition: feed.replica.name, code: error.code, reason: error.message };
    this.#options.logger.warn(fields, 'could not read the log for a follower');
    feed.progress.pause(this.#options.clock.monotonicMs() + this.#options.limits.retry.maxMs);
    this.#parts.ticker.at(feed.progress.pausedUntilMs);
    feed.replica.onReadFailure(error);
    return undefined;
  }
}
