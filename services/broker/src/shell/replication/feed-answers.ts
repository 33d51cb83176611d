/**
 * Applies a follower's response to its feed, which records the follower's progress, continues the search for the
 * divergence point or pauses the feed. Confirmations from an earlier incarnation of the follower do not count (P14),
 * nor do those from a log that has since failed.
 */
import { backoffMs, type ErrorName } from '@fleetmq/shared';
import type { ReplicateAnswer } from '../../wire/replicate.ts';
import { leaderView } from '../partitions/log-view.ts';
import type { Feed } from './feed.ts';
import type { ReplicatorOptions } from './link-options.ts';

export interface AnswerContext {
  readonly followerId: number;
  readonly nowMs: number;
  /** Of the next message: all answers that are on their way are for older ones. */
  readonly nextCorrelationId: number;
}

/** Refusals after which the follower's log does not come back as it was. */
const failures: ReadonlySet<ErrorName> = new Set<ErrorName>(['STORAGE_FAILED', 'CORRUPT_LOG']);

/** Refusals that pass by themselves, as while metadata is on its way or a log is being opened: news only from so many in a row on. */
const passing: ReadonlySet<ErrorName> = new Set<ErrorName>(['NOT_AVAILABLE', 'PARTITION_NOT_FOUND', 'STALE_EPOCH']);
const passesWithin = 8;

export class FeedAnswers {
  readonly #options: ReplicatorOptions;

  constructor(options: ReplicatorOptions) {
    this.#options = options;
  }

  /** Takes an answer for a feed that is current. */
  take(feed: Feed, answer: ReplicateAnswer, context: AnswerContext): void {
    const { replica, progress } = feed;
    const { log } = replica;
    if (log === undefined) return;
    const retryAtMs = context.nowMs + this.#retryDelay(feed);
    if (answer.errorCode !== undefined && failures.has(answer.errorCode)) {
      this.#onFailed(feed, answer, context, retryAtMs);
    } else if (answer.errorCode !== undefined) {
      if (progress.onRefused(answer.correlationId, feed.likelyPlace, retryAtMs)) this.#report(feed, answer, context);
    } else if (answer.diverged) {
      const follower = { epoch: answer.divergingEpoch, endOffset: answer.divergingEndOffset };
      progress.onDiverged(answer.correlationId, follower, leaderView(log, replica.sendableEnd), retryAtMs);
    } else if (progress.onMatch(answer.correlationId) && this.#isOfThisLife(answer, context)) {
      const { durableEndOffset: end, brokerEpoch } = answer;
      const startOffset = Math.min(progress.answeredStartOffset, end);
      feed.onMatched(log, end);
      replica.onFollowerDurable(context.followerId, { end, startOffset, brokerEpoch });
    }
  }

  #isOfThisLife({ brokerEpoch }: ReplicateAnswer, { followerId }: AnswerContext): boolean {
    return brokerEpoch >= (this.#options.addressOf(followerId)?.brokerEpoch ?? 0);
  }

  /** Answers of one partition come in order, so none that comes later is of the failed log. */
  #onFailed(feed: Feed, answer: ReplicateAnswer, context: AnswerContext, retryAtMs: number): void {
    if (!this.#isOfThisLife(answer, context)) return;
    feed.replica.onFollowerFailed(context.followerId);
    feed.onFailed(context.nextCorrelationId, retryAtMs);
    this.#report(feed, answer, context);
  }

  /** The first times, and then more and more seldom. */
  #report({ replica, progress }: Feed, answer: ReplicateAnswer, { followerId }: AnswerContext): void {
    const { failures: count } = progress;
    const mayPass = answer.errorCode !== undefined && passing.has(answer.errorCode) && count < passesWithin;
    if (mayPass || (count & (count - 1)) !== 0) return;
    const fields = { follower: followerId, partition: replica.name, code: answer.errorCode, failures: count };
    this.#options.logger.warn({ ...fields, reason: answer.errorMessage }, 'follower rejected replication');
  }

  #retryDelay(feed: Feed): number {
    return backoffMs(feed.progress.failures + 1, this.#options.limits.retry, this.#options.random);
  }
}
