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
  /** The correlation ID of the next message. Every response in flight is for an older message. */
  readonly nextCorrelationId: number;
}

/** Errors that mean that the follower's log has failed and will be replaced. */
const failures: ReadonlySet<ErrorName> = new Set<ErrorName>(['STORAGE_FAILED', 'CORRUPT_LOG']);

/**
 * Transient errors, such as those while metadata propagates or a log is being opened. They are logged only after
 * `passesWithin` failures in a row.
 */
const passing: ReadonlySet<ErrorName> = new Set<ErrorName>(['NOT_AVAILABLE', 'PARTITION_NOT_FOUND', 'STALE_EPOCH']);
const passesWithin = 8;

export class FeedAnswers {
  readonly #options: ReplicatorOptions;

  constructor(options: ReplicatorOptions) {
    this.#options = options;
  }

  /** Applies a response to a feed, which must be current. */
  take(feed: Feed, answer: ReplicateAnswer, context: AnswerContext): void {
    const { replica, progress } = feed;
    const { log } = replica;
    if (log === undefined) return;
    const retryAtMs = context.nowMs + this.#retryDelay(feed);
    if (answer.errorCode !== undefined && failures.has(answer.errorCode)) {
      this.#onFailed(feed, answer, context, retryAtMs);
    } else if (answer.errorCode !== undefined) {
      if (answer.errorCode === 'DISK_FULL') replica.onFollowerFull(context.followerId);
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

  /** A partition's responses arrive in order, so no later confirmation can come from the failed log. */
  #onFailed(feed: Feed, answer: ReplicateAnswer, context: AnswerContext, retryAtMs: number): void {
    if (!this.#isOfThisLife(answer, context)) return;
    feed.replica.onFollowerFailed(context.followerId);
    feed.onFailed(context.nextCorrelationId, retryAtMs);
    this.#report(feed, answer, context);
  }

  /** Logs consecutive failures at exponentially growing intervals. */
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
