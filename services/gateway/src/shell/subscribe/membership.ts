/**
 * The group membership behind a subscription. While the stream is open and within its maximum age, it sends the
 * member's heartbeats and applies each new assignment to the subscription. It commits at most a partition's start, because
 * only the caller knows which records it has processed. A partition's records are sent only once a heartbeat has reported
 * its start, against which the coordinator checks the member's transactions.
 *
 * The member's progress and releases are timed in running time. Only the stream's end is in monotonic time.
 */

import { ConsumerService, type SubscribeRequest } from '@fleetmq/gen/client/consumer';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import type { RawContext } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import {
  type Conditions,
  DomainError,
  isDomainError,
  type Random,
  runningClock,
  runningMs,
  type TopicPartitionName,
} from '@fleetmq/shared';
import type { MemberPartitions } from '../../domain/member-partitions.ts';
import type { MemberProgress } from '../../domain/member-progress.ts';
import { stepAfter } from '../../domain/retry.ts';
import { type Reader, readerAt } from '../../domain/subscription.ts';
import type { CallContext } from '../routing/broker-calls.ts';
import { askCoordinator } from '../routing/coordinator-calls.ts';
import { fetchCommitted, type MemberCalls, startsAfter } from '../routing/group-offsets.ts';
import { atLatest, atOffset, findOffsets } from '../routing/offset-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { CommitWatch } from './commit-watch.ts';
import type { MemberDelivery } from './member-delivery.ts';
import { ProgressWatch } from './progress-watch.ts';
import type { Subscription } from './subscription.ts';

export interface MembershipOptions {
  readonly upstreams: Upstreams;
  readonly subscription: Subscription;
  readonly partitions: MemberPartitions;
  readonly delivery: MemberDelivery;
  readonly progress: MemberProgress;
  readonly conditions: Pick<Conditions, 'note'>;
  /** The request must name a group and a member. */
  readonly request: SubscribeRequest;
  readonly context: Pick<RawContext, 'draining' | 'header' | 'values'>;
  readonly random: Random;
  readonly commitsStart: boolean;
}

/** The timeout of each call. A call that fails is retried with the next heartbeat. */
const callMs = 5_000;
const retryMs = 200;
/** A release needs this long to reach the coordinator before the member's rebalance_timeout. */
const releaseMarginMs = 2_000;
const { method } = ConsumerService;

export class Membership {
  readonly #options: MembershipOptions;
  readonly #partitions: MemberPartitions;
  readonly #commits: CommitWatch;
  readonly #progress: ProgressWatch;
  readonly #ending = new AbortController();
  #memberEpoch: number;
  /** The epoch and the partitions of the last announcement. */
  #announced: string | undefined;
  /** When the last successful heartbeat was sent. A revocation that the next one reports is not older. */
  #beatAtMs: number;
  /** The readers of the partitions whose starts the next heartbeat reports. */
  #opened: readonly Reader[] = [];
  /** Whether the member is no longer in its group. */
  #isFenced = false;
  #running: Promise<unknown> = Promise.resolve();

  constructor(options: MembershipOptions) {
    this.#options = options;
    this.#partitions = options.partitions;
    this.#memberEpoch = options.request.memberEpoch;
    this.#beatAtMs = runningMs(options.upstreams.clock);
    this.#commits = new CommitWatch({
      ...options,
      member: () => this.#calls(this.#ending.signal),
      isActive: () => this.#isActive,
    });
    this.#progress = new ProgressWatch({
      ...options,
      commits: this.#commits,
      clock: runningClock(options.upstreams.clock),
    });
  }

  /** Starts the heartbeats. Call it once. */
  start(): void {
    this.#running = Promise.all([this.#run(), this.#commits.run(this.#ending.signal)]);
  }

  /**
   * Stops the heartbeats, and leaves the group unless `isStaying` is true or the member was fenced. It rejects only if
   * there is a bug.
   */
  async end(isStaying: boolean): Promise<void> {
    this.#ending.abort(new DomainError('CANCELLED', 'the subscription has ended'));
    await this.#running;
    if (!isStaying && !this.#isFenced) await this.#leave();
  }

  async #leave(): Promise<void> {
    try {
      await askCoordinator(
        this.#options,
        method.leaveGroup,
        this.#caller,
        this.#callContext(new AbortController().signal),
      );
    } catch (error) {
      // The coordinator removes the member anyway when its session expires.
      if (!isDomainError(error)) throw error;
    }
  }

  get #caller() {
    const { groupId, memberId, clientId } = this.#options.request;
    return { groupId, memberId, clientId, memberEpoch: this.#memberEpoch };
  }

  get #isActive(): boolean {
    const { upstreams, subscription, context } = this.#options;
    if (this.#ending.signal.aborted || context.draining.aborted || this.#isFenced) return false;
    return upstreams.clock.monotonicMs() < subscription.endAtMs;
  }

  async #run(): Promise<void> {
    const { upstreams, subscription } = this.#options;
    const { signal } = this.#ending;
    while (this.#isActive) {
      let nextMs = retryMs;
      try {
        nextMs = await this.#beat(signal);
        const stalled = await this.#progress.check();
        if (stalled !== undefined) return await this.#remove(stalled);
      } catch (thrown) {
        if (signal.aborted) return;
        this.#progress.noteOutage();
        const error = isDomainError(thrown)
          ? thrown
          : new DomainError('UNKNOWN_ERROR', 'group membership failed', { cause: thrown });
        // Only a permanent error fences the member. Some retriable errors are not retried within the call, because
        // another coordinator may be just as short of replicas. The next heartbeat retries those.
        if (stepAfter(error, true) !== 'retry' && !error.retriable) {
          this.#isFenced = true;
          subscription.fail(error);
          return;
        }
      }
      const releaseMs = this.#partitions.nextReleaseMs - runningMs(upstreams.clock);
      await upstreams.pause(Math.max(0, Math.min(nextMs, releaseMs)), signal);
    }
  }

  /** It does not wait for the stream's end, which a member that has stopped reading would never reach. */
  async #remove(error: DomainError): Promise<void> {
    this.#isFenced = true;
    this.#options.subscription.fail(error);
    await this.#leave();
  }

  /** Sends one heartbeat, and returns the delay until the next. */
  async #beat(signal: AbortSignal): Promise<number> {
    const { upstreams, subscription, delivery } = this.#options;
    const partitions = this.#partitions;
    // These partitions ended because their offsets are out of range or the topic was recreated. The caller has been
    // notified, and they restart from the group's position once they are assigned again.
    partitions.end(subscription.takeEnded());
    partitions.releaseDeleted((topic) => upstreams.image.topicByName(topic)?.topicId);
    delivery.dropUnread();
    const sentAtMs = runningMs(upstreams.clock);
    const owned = partitions.ownedAt(sentAtMs);
    // A released partition no longer counts toward the window.
    if (delivery.isBlocked) subscription.resume();
    const streamStarts = partitions.starts.map(({ offset, mayRepeat = false, ...topicPartition }) => ({
      topicPartition,
      offset: BigInt(offset),
      mayRepeat,
    }));
    const { stalledMs } = this.#progress;
    const answer = await askCoordinator(
      this.#options,
      method.groupHeartbeat,
      {
        ...this.#caller,
        owned,
        streamStarts,
        ...(stalledMs !== undefined && { stalledFor: durationToProto(stalledMs) }),
      },
      this.#callContext(signal),
    );
    this.#memberEpoch = answer.memberEpoch;
    this.#progress.noteHeartbeat(answer, sentAtMs);
    this.#startOpened();
    const nextMs = durationFromProto(answer.heartbeatInterval, 'heartbeat_interval') ?? retryMs;
    const timeoutMs = durationFromProto(answer.rebalanceTimeout, 'rebalance_timeout') ?? 0;
    const deadlineMs = this.#beatAtMs + timeoutMs - releaseMarginMs;
    this.#beatAtMs = sentAtMs;
    if (answer.assignment === undefined && this.#announced !== undefined) return nextMs;

    const assignment = answer.assignment?.partitions ?? [];
    const { gone, added } = partitions.assign(assignment, runningMs(upstreams.clock), deadlineMs);
    if (gone.length > 0) {
      subscription.remove(gone);
      delivery.dropUnread();
      this.#commits.hurry();
      this.#announce();
    }
    this.#opened = await this.#open(added, signal);
    if (this.#opened.length > 0) return 0;
    this.#announce();
    return added.length === 0 ? nextMs : retryMs;
  }

  #startOpened(): void {
    if (this.#opened.length === 0) return;
    this.#options.subscription.add(this.#opened);
    this.#opened = [];
    this.#announce();
  }

  /** The coordinator repeats the assignment for as long as the member holds a revoked partition. */
  #announce(): void {
    const { reading } = this.#partitions;
    const announcement = JSON.stringify([this.#memberEpoch, reading]);
    if (announcement === this.#announced) return;
    this.#announced = announcement;
    this.#options.subscription.announce(reading, this.#memberEpoch);
  }

  /**
   * Begins the partitions whose start offset can be resolved now, and returns their readers. Each starts at the group's
   * committed offset, or else at the request's start position.
   */
  async #open(targets: readonly TopicPartitionName[], signal: AbortSignal): Promise<Reader[]> {
    if (targets.length === 0) return [];
    const { upstreams, request, context, commitsStart } = this.#options;
    for (const { topic } of targets) rightsOf(context).require('READ', 'topic', topic);
    const { start, isolationLevel } = request;
    const calls = this.#calls(signal);
    const committed = await fetchCommitted(calls, targets);
    const starts = await startsAfter(calls, targets, committed, { start, isolationLevel, commitsStart });
    const questions = targets.flatMap(({ topic, partition }, index) => {
      const offset = starts[index];
      // Without `commitsStart`, an earlier stream has left no trace.
      const wasRead = committed[index]?.offset !== undefined || !commitsStart;
      return typeof offset === 'number' ? { topic, partition, start: atOffset(offset), wasRead } : [];
    });
    const latest = questions.map((question) => ({ ...question, start: atLatest }));
    const find = (asked: typeof questions) => findOffsets(upstreams, asked, isolationLevel, calls.context());
    // Committed offsets are resolved too, so that one that is no longer in the log moves to the log start offset.
    const [found, ends] = await Promise.all([find(questions), find(latest)]);
    return questions.flatMap(({ topic, partition, wasRead }, index) => {
      const topicId = upstreams.image.topicByName(topic)?.topicId;
      const offset = found[index];
      const end = ends[index];
      if (topicId === undefined || typeof offset !== 'number' || typeof end !== 'number') return [];
      // No earlier stream can have delivered a record that did not exist yet.
      const begun = { topic, partition, offset, mayRepeat: wasRead && offset < end };
      return readerAt({ topic, partition }, topicId, this.#partitions.begin(begun, topicId));
    });
  }

  #calls(signal: AbortSignal): MemberCalls {
    const { upstreams, random } = this.#options;
    return { upstreams, random, caller: this.#caller, context: () => this.#callContext(signal) };
  }

  #callContext(signal: AbortSignal): CallContext {
    const { header, values } = this.#options.context;
    return { signal, deadlineMs: callMs, header, values };
  }
}
