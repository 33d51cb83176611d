/**
 * The follower's side of replication. It receives messages from leaders and responds to each once its batches are
 * durable. A partition's messages are handled in arrival order. Appends run immediately, while truncations and resets
 * become replica jobs, and later messages queue behind them. domain/follower.ts decides what to do with each message,
 * and never truncates below the replica's own high watermark (P13).
 *
 * A message for another cluster or broker, or from an older registration or leader epoch, is rejected and changes
 * nothing (P12). The end offset in a response is durable and counts toward the leader's high watermark. A failed log
 * confirms nothing more, and every leader is notified immediately, because the leader of an idle partition would not
 * otherwise find out.
 */

import type { PartitionLog } from '@fleetmq/log';
import { isInternalTopic } from '@fleetmq/metadata';
import { assert, DomainError, isDomainError, type Lease, type Logger, type Offset } from '@fleetmq/shared';
import { requireAddressee } from '../../domain/addressee.ts';
import { type FollowerStep, followerStep } from '../../domain/follower.ts';
import type { ReplicateAnswer, ReplicateMessage } from '../../wire/replicate.ts';
import type { DiskHeadroom } from '../disk-headroom.ts';
import { followerView } from '../partitions/log-view.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import { evictBefore } from '../tiering/evict.ts';

export interface ReceiverOptions {
  readonly localId: number;
  readonly headroom: Pick<DiskHeadroom, 'admit'>;
  readonly partitions: Partitions;
  readonly logger: Logger;
  readonly clusterId: () => string;
  /** Returns this broker's epoch, or 0 before it has registered. */
  readonly brokerEpoch: () => number;
  /** Returns a broker's epoch according to the metadata, or 0 if it is unknown. */
  readonly knownEpochOf: (brokerId: number) => number;
  /** Receives the size of the batches that arrived. */
  readonly onReceived: (bytes: number) => void;
  /** Called when a leader reports that the partition is read by key. The replica's log is open. */
  readonly onReadByKey?: (replica: Replica) => void;
}

interface FinishedStep {
  readonly log: PartitionLog;
  readonly message: ReplicateMessage;
  readonly step: FollowerStep;
  readonly answer: AnswerTo;
  readonly lease: Lease | undefined;
}

/**
 * A full disk can roll back non-durable records before a truncation starts. The log then ends before the truncation
 * point, and the leader must resend the missing batches.
 */
function assertReaches(log: PartitionLog, cutAt: number): void {
  assert(log.endOffset <= cutAt, `the log ends at ${log.endOffset}, but was truncated at ${cutAt}`);
  if (log.endOffset === cutAt) return;
  throw new DomainError(
    'NOT_AVAILABLE',
    `out of disk space or file descriptors: the log ends at ${log.endOffset}, before the truncation point ${cutAt}`,
  );
}

export type AnswerTo = (answer: ReplicateAnswer) => void;

export class ReplicationReceiver {
  readonly #options: ReceiverOptions;
  /** The open streams from leaders. */
  readonly #streams = new Set<AnswerTo>();

  constructor(options: ReceiverOptions) {
    this.#options = options;
  }

  /** Registers a stream for unsolicited responses. Returns a function that removes it. */
  addStream(answer: AnswerTo): () => void {
    this.#streams.add(answer);
    return () => this.#streams.delete(answer);
  }

  /** Notifies the leaders that a replica's log has failed. A leader without a stream finds out when it opens one. */
  onFailure({ topicId, partition, failure }: Pick<Replica, 'topicId' | 'partition' | 'failure'>): void {
    if (failure === undefined) return;
    const answer = this.#refusal({ topicId, partition, correlationId: 0 }, failure);
    for (const send of this.#streams) send(answer);
  }

  /**
   * Handles a message and calls `answer` once, possibly before returning. It never throws. `lease` covers the memory
   * that holds the batches, which is released once they are durable.
   */
  handle(message: ReplicateMessage, answer: AnswerTo, lease?: Lease): void {
    const refused = (error: DomainError): void => answer(this.#refusal(message, error));
    try {
      this.#assertSender(message);
      const replica = this.#replicaOf(message);
      if (message.mayRebuild) replica.onMayRebuild(message);
      if (!replica.isBusy && this.#tryAppend(replica, message, answer, lease)) lease?.release();
      else void replica.runJob(() => this.#process(replica, message, { answer, refused, lease }));
    } catch (error) {
      if (!isDomainError(error)) throw error;
      refused(error);
    }
  }

  #assertSender(message: ReplicateMessage): void {
    const { localId, clusterId, knownEpochOf } = this.#options;
    requireAddressee(message, clusterId(), localId);
    const known = knownEpochOf(message.leaderId);
    if (message.leaderBrokerEpoch < known) {
      const text = `broker ${message.leaderId} has epoch ${known}, not ${message.leaderBrokerEpoch}`;
      throw new DomainError('STALE_BROKER_EPOCH', text);
    }
  }

  #replicaOf(message: ReplicateMessage): Replica {
    const replica = this.#options.partitions.find(message.topicId, message.partition);
    if (replica === undefined) {
      this.#options.partitions.assertStarted();
      const text = `this broker does not know partition ${message.partition} of topic ${message.topicId}, or not yet`;
      throw new DomainError('PARTITION_NOT_FOUND', text, { retriable: true });
    }
    return replica;
  }

  /** Checks the message's leader epoch, adopts it if it is newer, and returns the open log. */
  #enter(replica: Replica, message: ReplicateMessage): PartitionLog {
    const log = replica.openLog();
    const { state } = replica;
    if (message.leaderEpoch < state.leaderEpoch) {
      throw new DomainError(
        'STALE_EPOCH',
        `stale leader epoch ${message.leaderEpoch}: the current one is ${state.leaderEpoch}`,
      );
    }
    replica.observeLeader(message.leaderId, message.leaderEpoch);
    if (state.role === 'leader' || (state.leaderId !== 0 && state.leaderId !== message.leaderId)) {
      const text = `broker ${state.leaderId} leads ${replica.name} in epoch ${state.leaderEpoch}, not ${message.leaderId}`;
      throw new DomainError('STALE_EPOCH', text);
    }
    if (message.sincePartitionEpoch > (state.assignment?.partitionEpoch ?? 0)) {
      // This broker may have been removed before it was added again. If so, this log is deleted once the metadata
      // arrives.
      const text =
        `this broker's metadata for ${replica.name} has not reached partition epoch ` +
        `${message.sincePartitionEpoch}, which its leader requires`;
      throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 50 });
    }
    return log;
  }

  /** The synchronous fast path. Returns false if the log must be truncated or reset first. */
  #tryAppend(replica: Replica, message: ReplicateMessage, answer: AnswerTo, lease: Lease | undefined): boolean {
    const log = this.#enter(replica, message);
    const step = followerStep(message, followerView(log), replica.state.highWatermark);
    if (step.kind === 'reset' || (step.kind === 'append' && step.truncateTo !== undefined)) return false;
    this.#finish(replica, { log, message, step, answer, lease });
    return true;
  }

  /**
   * Runs as a job, so nothing else modifies the log meanwhile. It repeats every check, since the job may have waited.
   */
  async #process(
    replica: Replica,
    message: ReplicateMessage,
    {
      answer,
      refused,
      lease,
    }: {
      readonly answer: AnswerTo;
      readonly refused: (error: DomainError) => void;
      readonly lease: Lease | undefined;
    },
  ): Promise<void> {
    try {
      const log = this.#enter(replica, message);
      const step = followerStep(message, followerView(log), replica.state.highWatermark);
      const { state } = replica;
      const epoch = state.leaderEpoch;
      if (step.kind === 'append' && step.truncateTo !== undefined) {
        this.#noteCut(replica, message, step.truncateTo, log.endOffset);
        assert(step.truncateTo >= state.highWatermark, `truncation at ${step.truncateTo} is below the high watermark`);
        await log.truncateTo(step.truncateTo as Offset);
        assertReaches(log, step.truncateTo);
      } else if (step.kind === 'reset') {
        this.#noteCut(replica, message, step.startOffset, log.endOffset);
        const { producerState } = message;
        await log.resetTo(step.startOffset as Offset, producerState.length === 0 ? undefined : producerState);
      }
      if (state.leaderEpoch !== epoch) throw new DomainError('STALE_EPOCH', 'a newer leader has taken over');
      if (step.kind === 'reset') state.onReset(step.startOffset);
      this.#finish(replica, { log, message, step, answer, lease });
      lease?.release();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      // Report any corruption that the truncation found, because every retry would hit it again.
      replica.onReadFailure(error);
      refused(error);
    }
  }

  /** Completes a step once the log ends where the new batches start. */
  #finish(replica: Replica, { log, message, step, answer, lease }: FinishedStep): void {
    if (step.kind === 'halt') {
      const error = new DomainError('CORRUPT_LOG', step.reason);
      replica.hasLostRecords = true;
      replica.onLogFailure(error);
      throw error;
    }
    if (step.kind === 'diverged') {
      answer({
        ...this.#ok(replica, message),
        diverged: true,
        divergingEpoch: step.epoch,
        divergingEndOffset: step.endOffset,
      });
      return;
    }
    if (step.batches.length > 0) {
      this.#options.headroom.admit(isInternalTopic(replica.topic) ? 'internal' : 'follower', step.batches.length);
      log.appendAsFollower(step.batches, lease);
      this.#options.onReceived(step.batches.length);
      replica.onAppended();
    }
    if (message.isReadByKey && !replica.isReadByKey && replica.log === log) this.#options.onReadByKey?.(replica);
    const { matchedEnd } = step;
    assert(matchedEnd <= log.endOffset, `matched up to ${matchedEnd}, but the log ends at ${log.endOffset}`);
    replica.whenDurable(matchedEnd, (error) => {
      if (error !== undefined) {
        answer(this.#refusal(message, error));
        return;
      }
      replica.state.onMatch(matchedEnd, message.highWatermark);
      const done = (): void => {
        const { failure } = replica;
        answer(failure ? this.#refusal(message, failure) : this.#ok(replica, message, matchedEnd));
      };
      const start = Math.min(message.logStartOffset, replica.state.highWatermark);
      if (start <= log.startOffset) done();
      else void replica.runJob(() => this.#followStart(replica, log, { start, message, answer, done }));
    });
  }

  /** Deletes what the leader has deleted, as far as it is committed. The response confirms the deletion. */
  async #followStart(
    { config }: Replica,
    log: PartitionLog,
    ask: {
      readonly start: number;
      readonly message: ReplicateMessage;
      readonly answer: AnswerTo;
      readonly done: () => void;
    },
  ): Promise<void> {
    const { start, message, answer, done } = ask;
    try {
      const offset = Math.min(start, log.endOffset) as Offset;
      await (config.localRetention === undefined ? log.advanceStartOffset(offset) : evictBefore(log, offset));
      done();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      answer(this.#refusal(message, error));
    }
  }

  #noteCut(replica: Replica, message: ReplicateMessage, at: number, endOffset: number): void {
    this.#options.logger.info(
      { partition: replica.name, leader: message.leaderId, leaderEpoch: message.leaderEpoch, at, endOffset },
      message.reset
        ? "resetting the log at the leader's request"
        : 'truncating the log where it diverges from the leader',
    );
  }

  #ok(replica: Replica, message: ReplicateMessage, durableEndOffset = 0): ReplicateAnswer {
    return {
      errorCode: undefined,
      errorMessage: '',
      correlationId: message.correlationId,
      topicId: message.topicId,
      partition: message.partition,
      leaderEpoch: replica.state.leaderEpoch,
      durableEndOffset,
      diverged: false,
      divergingEpoch: 0,
      divergingEndOffset: 0,
      brokerEpoch: this.#options.brokerEpoch(),
      endOffset: replica.log?.endOffset ?? 0,
    };
  }

  #refusal(
    message: Pick<ReplicateMessage, 'topicId' | 'partition' | 'correlationId'>,
    error: DomainError,
  ): ReplicateAnswer {
    const replica = this.#options.partitions.find(message.topicId, message.partition);
    return {
      errorCode: error.code,
      errorMessage: error.message,
      correlationId: message.correlationId,
      topicId: message.topicId,
      partition: message.partition,
      leaderEpoch: replica?.state.leaderEpoch ?? 0,
      durableEndOffset: 0,
      diverged: false,
      divergingEpoch: 0,
      divergingEndOffset: 0,
      brokerEpoch: this.#options.brokerEpoch(),
      endOffset: replica?.log?.endOffset ?? 0,
    };
  }
}
