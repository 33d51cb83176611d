/**
 * Keeps one group membership alive (KIP-848): it joins, sends heartbeats and leaves. It reports each assignment, and tells the
 * coordinator when a revoked partition has been released. A member that the group removes rejoins under a new ID.
 *
 * It makes one call at a time, so the partitions that it reports are never older than the last response. A member retries an
 * unreachable coordinator indefinitely, and partitions stay with their owners meanwhile. A fatal error ends the membership.
 */
import { DomainError, formatTopicPartition, randomId } from '@fleetmq/shared';
import type { CallBounds } from '../../metadata.ts';
import type { PartitionRef } from '../../offsets.ts';
import type { ClientPorts } from '../../ports.ts';
import { toClientError } from '../../rpc/errors.ts';
import type { GroupCalls, GroupMemberRef, JoinOptions, Membership } from './calls.ts';

export interface GroupMemberOptions extends Omit<JoinOptions, 'memberId'> {
  /** So long a group may be out of reach for who is no member of it. */
  readonly unavailableTimeoutMs: number;
  /** Of the farewell, and of what is on its way when it begins. */
  readonly leaveTimeoutMs: number;
}

export interface GroupMemberEvents {
  /** All that may be read from now on. What is missing is to be given up by `giveUp`. May come again without a change. */
  readonly onAssignment: (partitions: readonly PartitionRef[]) => void;
  /** These subscribed topics do not exist. A topic is reported again only if it has existed in the meantime. */
  readonly onMissingTopics: (topics: readonly string[]) => void;
  /** Others may have the partitions by now. It joins again by itself. */
  readonly onLost: (error: DomainError) => void;
  /** It is over. */
  readonly onFailed: (error: DomainError) => void;
}

/** Of one call with its repetitions. */
const callTimeoutMs = 10_000;
const retryMs = 200;

/** What a member needs of its group. */
type MemberCalls = Pick<GroupCalls, 'join' | 'heartbeat' | 'isReplaced' | 'leave'>;

export class GroupMember {
  readonly #options: GroupMemberOptions;
  readonly #calls: MemberCalls;
  readonly #ports: ClientPorts;
  readonly #events: GroupMemberEvents;
  /** What it was given and has not given up. */
  readonly #owned = new Map<string, PartitionRef>();
  /** To be had anew by the next heartbeat. Of one partition several may wait: if its topic is made anew meanwhile, the program may go back in that, too. */
  readonly #renewing = new Map<string, PromiseWithResolvers<void>>();
  #readable: ReadonlySet<string> = new Set();
  #missingTopics: ReadonlySet<string> = new Set();
  readonly #stopping = new AbortController();
  #ref: GroupMemberRef | undefined;
  #joiningAs: string | undefined;
  #heartbeatMs = 0;
  #answeredAtMs = 0;
  #isAsked = true;
  /** Another process has come with the same instance id: to join again would take its place in turn, and so on. */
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

  /** Undefined while it is none. */
  get ref(): GroupMemberRef | undefined {
    return this.#ref;
  }

  /** Begins to join. */
  start(): void {
    this.#answeredAtMs = this.#ports.clock.monotonicMs();
    this.#stopListening ??= this.#ports.onExit?.(() => void this.#sayGoodbye().catch(() => undefined));
    this.#living ??= this.#live();
  }

  /** The partition is not read any more, and all that counts of it is committed: another member may have it. */
  giveUp(partition: PartitionRef): void {
    this.#owned.delete(nameOf(partition));
    this.beat();
  }

  /**
   * Lets the partition go and gets it anew in the same call, with an epoch in which commits may go back. Nothing of it may be in hand: if the
   * group has just planned it for another member, it goes there. Resolves when the group has answered, or the membership is over.
   */
  renew(partition: PartitionRef): Promise<void> {
    const name = nameOf(partition);
    const renewal = this.#renewing.get(name) ?? Promise.withResolvers<void>();
    this.#renewing.set(name, renewal);
    this.beat();
    return renewal.promise;
  }

  /** Calls at once, to hear what is new. */
  beat(): void {
    this.#isAsked = true;
    this.#wake();
  }

  /** A static member keeps its place until it comes back or its session ends; the partitions of others are free at once. */
  async leave(): Promise<void> {
    this.#isLeaving = true;
    this.#wake();
    const timer = this.#ports.timers.after(this.#options.leaveTimeoutMs, () => this.#stopping.abort(leftLate));
    try {
      await this.#living;
      await this.#sayGoodbye();
    } catch {
      // The group finds out by its silence.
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
    // Its own id, so that a repetition makes no second member.
    this.#joiningAs ??= randomId(this.#ports.random);
    const memberId = this.#joiningAs;
    const options = { memberId, instanceId, rackId, topics, topicPattern, assignor, rebalanceTimeoutMs };
    this.#take(memberId, await this.#calls.join(options, this.#bounds));
  }

  async #heartbeat(ref: GroupMemberRef): Promise<void> {
    const renewing = [...this.#renewing.keys()];
    // What is to go anyway is given up in its time.
    const anew = new Set(renewing.filter((name) => this.#readable.has(name)));
    const owned = [...this.#owned].flatMap(([name, partition]) => (anew.has(name) ? [] : [partition]));
    const membership = await this.#calls.heartbeat(ref, owned, this.#bounds).catch(async (thrown: unknown) => {
      const { instanceId } = this.#options;
      const isStaticGone = instanceId !== '' && isRemoval(toClientError(thrown));
      // If nobody can say it now, the next heartbeat is refused, too, and asks again.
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

  /** False: the membership is over. */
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
    const isOutOfReach = this.#ref === undefined && this.#silentMs > this.#options.unavailableTimeoutMs;
    if (!isRemoved && error.retriable && !isOutOfReach) {
      this.#heartbeatMs = retryMs;
      return true;
    }
    this.#ref = undefined;
    this.#events.onFailed(error);
    this.#endRenewals();
    return false;
  }

  /** Since the last answer, or since the start. */
  get #silentMs(): number {
    return this.#ports.clock.monotonicMs() - this.#answeredAtMs;
  }

  /** Until the next call is due. */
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

/** Whoever hears it as a member is none any more. */
function isRemoval({ code }: DomainError): boolean {
  return code === 'UNKNOWN_MEMBER' || code === 'STALE_EPOCH';
}

function nameOf({ topic, partition }: PartitionRef): string {
  return formatTopicPartition(topic, partition);
}
