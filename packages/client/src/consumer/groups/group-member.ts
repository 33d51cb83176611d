/**
 * Keeps one group membership alive (KIP-848): it joins, sends heartbeats and leaves. It reports each assignment, and
 * tells the coordinator when a revoked partition has been released. A member that the group removes rejoins under a new
 * ID.
 *
 * It makes one call at a time, so the partitions that it reports are never older than the last response. A member
 * retries an unreachable coordinator indefinitely, and partitions stay with their owners meanwhile. A fatal error ends
 * the membership.
 */

import { type Deferred, DomainError, deferred, formatTopicPartition, randomId } from '@fleetmq/shared';
import type { CallBounds } from '../../options/call-bounds.ts';
import { toClientError } from '../../rpc/errors.ts';
import type { PartitionRef } from '../../rpc/offsets.ts';
import { outageLeftMs } from '../../rpc/outages.ts';
import type { ClientPorts } from '../../rpc/ports.ts';
import type { GroupCalls, GroupMemberRef, JoinOptions, Membership } from './calls.ts';

export interface GroupMemberOptions extends Omit<JoinOptions, 'memberId'> {
  /** How long the group may be unreachable while this member is trying to join. */
  readonly unavailableTimeoutMs: number | undefined;
  /** The timeout for LeaveGroup, including the wait for a call that is already in flight. */
  readonly leaveTimeoutMs: number;
}

export interface GroupMemberEvents {
  /** Reports the full assignment, even if unchanged. Partitions missing from it must be released with `giveUp`. */
  readonly onAssignment: (partitions: readonly PartitionRef[]) => void;
  /** These subscribed topics do not exist. A topic is reported again only if it has existed in the meantime. */
  readonly onMissingTopics: (topics: readonly string[]) => void;
  /** The member was evicted, and others may already own its partitions. It rejoins automatically. */
  readonly onLost: (error: DomainError) => void;
  /** The membership has ended with a fatal error. */
  readonly onFailed: (error: DomainError) => void;
}

/** The timeout of one call, including retries. */
const callTimeoutMs = 10_000;
const retryMs = 200;

/** The group RPCs that a member uses. */
type MemberCalls = Pick<GroupCalls, 'join' | 'heartbeat' | 'isReplaced' | 'leave'>;

export class GroupMember {
  readonly #options: GroupMemberOptions;
  readonly #calls: MemberCalls;
  readonly #ports: ClientPorts;
  readonly #events: GroupMemberEvents;
  /** The partitions that were assigned and have not been released. */
  readonly #owned = new Map<string, PartitionRef>();
  /**
   * The partitions to renew in the next heartbeat. Several callers may wait for one partition, because its topic may be
   * recreated in the meantime and the application may rewind the new one too.
   */
  readonly #renewing = new Map<string, Deferred<void>>();
  #readable: ReadonlySet<string> = new Set();
  #missingTopics: ReadonlySet<string> = new Set();
  readonly #stopping = new AbortController();
  #ref: GroupMemberRef | undefined;
  #joiningAs: string | undefined;
  #heartbeatMs = 0;
  #answeredAtMs = 0;
  #isAsked = true;
  /**
   * Another process has joined with the same instance ID. If this one rejoined, they would evict each other forever.
   */
  #isReplaced = false;
  #isLeaving = false;
  #wake: () => void = () => undefined;
  #living: Promise<void> | undefined;
  #stopListening: (() => void) | undefined;

  constructor(options: GroupMemberOptions, calls: MemberCalls, ports: ClientPorts, events: GroupMemberEvents) {
    this.#options = options;
    this.#calls = calls;
    this.#ports = ports;
    this.#events = events;
  }

  /** Undefined while the member is not in the group. */
  get ref(): GroupMemberRef | undefined {
    return this.#ref;
  }

  /** Starts joining the group. */
  start(): void {
    this.#answeredAtMs = this.#ports.clock.monotonicMs();
    this.#stopListening ??= this.#ports.onExit?.(() => void this.#sayGoodbye().catch(() => undefined));
    this.#living ??= this.#live();
  }

  /** Releases a partition to other members. The caller must have stopped reading it and made its final commit. */
  giveUp(partition: PartitionRef): void {
    this.#owned.delete(nameOf(partition));
    this.beat();
  }

  /**
   * Releases the partition and takes it again in one heartbeat, under an epoch in which its committed offset may
   * decrease. The application must hold none of its records, because the group may just have planned it for another
   * member. Resolves when the group has responded or the membership has ended.
   */
  renew(partition: PartitionRef): Promise<void> {
    const name = nameOf(partition);
    const renewal = this.#renewing.get(name) ?? deferred();
    this.#renewing.set(name, renewal);
    this.beat();
    return renewal.promise;
  }

  /** Sends a heartbeat immediately to pick up changes. */
  beat(): void {
    this.#isAsked = true;
    this.#wake();
  }

  /**
   * Leaves the group. A dynamic member's partitions are freed immediately, while a static member keeps them until it
   * returns or its session expires.
   */
  async leave(): Promise<void> {
    this.#isLeaving = true;
    this.#wake();
    const timer = this.#ports.timers.after(this.#options.leaveTimeoutMs, () => this.#stopping.abort(leftLate));
    try {
      await this.#living;
      await this.#sayGoodbye();
    } catch {
      // The group removes the member when its session expires.
    } finally {
      this.#stopListening?.();
      timer.cancel();
      this.#ref = undefined;
    }
  }

  async #sayGoodbye(): Promise<void> {
    const { leaveTimeoutMs: timeoutMs, instanceId } = this.#options;
    if (this.#ref === undefined || instanceId !== '') return;
    await this.#calls.leave(this.#ref, { timeoutMs, signal: this.#stopping.signal });
  }

  async #live(): Promise<void> {
    while (!this.#isLeaving) {
      this.#isAsked = false;
      try {
        if (this.#ref === undefined) await this.#join();
        else await this.#heartbeat(this.#ref);
      } catch (thrown) {
        if (this.#isLeaving) return;
        if (!this.#goOnAfter(toClientError(thrown))) return;
      }
      await this.#rest();
    }
  }

  async #join(): Promise<void> {
    const { instanceId, rackId, topics, topicPattern, assignor, rebalanceTimeoutMs } = this.#options;
    // The member chooses its own ID, so that a retry does not create a second member.
    this.#joiningAs ??= randomId(this.#ports.random);
    const memberId = this.#joiningAs;
    const options = { memberId, instanceId, rackId, topics, topicPattern, assignor, rebalanceTimeoutMs };
    this.#take(memberId, await this.#calls.join(options, this.#bounds));
  }

  async #heartbeat(ref: GroupMemberRef): Promise<void> {
    const renewing = [...this.#renewing.keys()];
    // A partition that is being revoked is not renewed, and is released in the normal way.
    const anew = new Set(renewing.filter((name) => this.#readable.has(name)));
    const owned = [...this.#owned].flatMap(([name, partition]) => (anew.has(name) ? [] : [partition]));
    const membership = await this.#calls.heartbeat(ref, owned, this.#bounds).catch(async (thrown: unknown) => {
      const { instanceId } = this.#options;
      const isStaticGone = instanceId !== '' && isRemoval(toClientError(thrown));
      // If this lookup fails, the next heartbeat is also rejected and retries it.
      if (isStaticGone) this.#isReplaced = await this.#calls.isReplaced(ref, instanceId, this.#bounds);
      throw thrown;
    });
    for (const name of anew) this.#owned.delete(name);
    this.#take(ref.memberId, membership);
    this.#endRenewals(renewing);
  }

  #endRenewals(names: readonly string[] = [...this.#renewing.keys()]): void {
    for (const name of names) {
      this.#renewing.get(name)?.resolve();
      this.#renewing.delete(name);
    }
  }

  #take(memberId: string, { memberEpoch, heartbeatMs, assignment, missingTopics }: Membership): void {
    this.#ref = { memberId, memberEpoch };
    this.#heartbeatMs = heartbeatMs;
    this.#answeredAtMs = this.#ports.clock.monotonicMs();
    const newlyMissing = missingTopics.filter((topic) => !this.#missingTopics.has(topic));
    this.#missingTopics = new Set(missingTopics);
    if (newlyMissing.length > 0) this.#events.onMissingTopics(newlyMissing);
    if (assignment === undefined) return;
    for (const ref of assignment) this.#owned.set(nameOf(ref), ref);
    this.#readable = new Set(assignment.map(nameOf));
    this.#events.onAssignment(assignment);
  }

  /** Handles a failed call. Returns false if the membership has ended. */
  #goOnAfter(error: DomainError): boolean {
    const isRemoved = isRemoval(error);
    if (isRemoved && this.#ref !== undefined && !this.#isReplaced) {
      this.#answeredAtMs = this.#ports.clock.monotonicMs();
      this.#ref = undefined;
      this.#joiningAs = undefined;
      this.#owned.clear();
      this.#isAsked = true;
      this.#events.onLost(error);
      this.#endRenewals();
      return true;
    }
    const leftMs = outageLeftMs(this.#ports, this.#answeredAtMs, this.#options.unavailableTimeoutMs);
    const isOutOfReach = this.#ref === undefined && leftMs < 0;
    if (!isRemoved && error.retriable && !isOutOfReach) {
      this.#heartbeatMs = retryMs;
      return true;
    }
    this.#ref = undefined;
    this.#events.onFailed(error);
    this.#endRenewals();
    return false;
  }

  /** Waits until the next call is due. */
  async #rest(): Promise<void> {
    if (this.#isAsked || this.#isLeaving) return;
    await new Promise<void>((resolve) => {
      const timer = this.#ports.timers.after(this.#heartbeatMs, resolve);
      this.#wake = () => {
        timer.cancel();
        resolve();
      };
    });
  }

  get #bounds(): CallBounds {
    return { timeoutMs: callTimeoutMs, signal: this.#stopping.signal };
  }
}

const leftLate = new DomainError('CANCELLED', 'the member is leaving its group');

/** Whether the error means that the member has been removed from the group. */
function isRemoval({ code }: DomainError): boolean {
  return code === 'UNKNOWN_MEMBER' || code === 'STALE_EPOCH';
}

function nameOf({ topic, partition }: PartitionRef): string {
  return formatTopicPartition(topic, partition);
}
