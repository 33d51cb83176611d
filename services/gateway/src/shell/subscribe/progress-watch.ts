/** Reports a group member that has stopped committing, and says when it must leave its group (domain/member-progress.ts). */
import type { GroupHeartbeatResponse, SubscribeRequest } from '@fleetmq/gen/client/consumer';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { Conditions } from '@fleetmq/shared';
import { type Clock, DomainError } from '@fleetmq/shared';
import type { MemberPartitions } from '../../domain/member-partitions.ts';
import type { MemberProgress, ProgressSample, Stall } from '../../domain/member-progress.ts';
import type { CommitWatch } from './commit-watch.ts';
import type { MemberDelivery } from './member-delivery.ts';
import type { Subscription } from './subscription.ts';

export interface ProgressWatchOptions {
  readonly request: SubscribeRequest;
  readonly subscription: Pick<Subscription, 'isUnread'>;
  readonly partitions: MemberPartitions;
  readonly delivery: MemberDelivery;
  readonly progress: MemberProgress;
  readonly commits: CommitWatch;
  readonly conditions: Pick<Conditions, 'note'>;
  readonly clock: Clock;
}

/** A heartbeat that took this long has waited for the coordinator, and so may the member's commit. */
const slowHeartbeatMs = 1_000;
/** The condition ends this long after the last heartbeat that found the member stalled. */
const stalledForMs = 10_000;
/** An operator must have time to see why a member has disappeared. */
const removedForMs = 60_000;

export class ProgressWatch {
  readonly #options: ProgressWatchOptions;

  constructor(options: ProgressWatchOptions) {
    this.#options = options;
  }

  noteHeartbeat(response: GroupHeartbeatResponse, sentAtMs: number): void {
    const { progress, clock } = this.#options;
    if (clock.monotonicMs() - sentAtMs >= slowHeartbeatMs) this.noteOutage();
    // A later response only repeats this stream's own report, unless a commit has lowered it.
    const stalledMs = durationFromProto(response.stalledFor, 'stalled_for') ?? 0;
    progress.inheritedMs = Math.min(progress.inheritedMs ?? stalledMs, stalledMs);
    if (response.assignment === undefined) return;
    progress.joined = {
      rebalanceTimeoutMs: durationFromProto(response.rebalanceTimeout, 'rebalance_timeout'),
      sessionTimeoutMs: durationFromProto(response.sessionTimeout, 'session_timeout'),
    };
  }

  noteOutage(): void {
    this.#options.progress.noteOutage(this.#options.clock.monotonicMs());
  }

  /** Returns the error with which the stream ends if the member must leave. */
  async check(): Promise<DomainError | undefined> {
    if (this.#judge() === undefined) return undefined;
    // The member may have committed since the last lookup.
    if (!(await this.#options.commits.ask())) this.noteOutage();
    const stall = this.#judge();
    return stall && this.#report(stall);
  }

  /** What the next heartbeat reports. It is undefined until the stream has a partition, so that the earlier streams' time stays. */
  get stalledMs(): number | undefined {
    const { partitions, progress, clock } = this.#options;
    if (partitions.starts.length === 0) return undefined;
    return Math.floor(progress.silentMs(this.#sample, clock.monotonicMs()));
  }

  #judge(): Stall | undefined {
    return this.#options.progress.judge(this.#sample, this.#options.clock.monotonicMs());
  }

  get #sample(): ProgressSample {
    const { subscription, partitions, delivery } = this.#options;
    return {
      waitingSinceMs: partitions.hasUncommitted ? partitions.waitingSinceMs : undefined,
      isCommitting: partitions.isCommitting,
      isHeldUp: partitions.isAtLimit || delivery.isBlocked || subscription.isUnread,
      isRepeating: partitions.isRepeating,
    };
  }

  #report({ timeoutMs, isFatal }: Stall): DomainError | undefined {
    const { request, conditions } = this.#options;
    const { groupId, memberId, clientId } = request;
    const member = `member ${memberId}${clientId === '' ? '' : ` (client ${clientId})`} of group ${groupId}`;
    const cause = `committed none of its records for ${timeoutMs / 1_000} s`;
    const finding = { code: 'MEMBER_STALLED', subject: `group ${groupId}` } as const;
    if (!isFatal) {
      conditions.note(
        { ...finding, key: memberId, message: `${member} keeps its partitions, but has ${cause}` },
        stalledForMs,
      );
      return undefined;
    }
    const message = `${member} was removed, because it ${cause}`;
    const remedy = 'find out why it stopped, or give it a longer processing_timeout';
    conditions.note({ ...finding, key: `${memberId} removed`, message, remedy }, removedForMs);
    return new DomainError(
      'UNKNOWN_MEMBER',
      `${message}: join again, and commit sooner or set a longer processing_timeout`,
    );
  }
}
