/**
 * Tracks each member's session deadline and its deadlines for releasing revoked partitions. None of this is stored, so
 * a coordinator that takes over gives every member the full timeouts again.
 */
import { Suspicions } from '../suspicions.ts';
import type { GroupLimits } from './limits.ts';
import type { StreamStarts } from './repeated-input.ts';
import type { Group, Member } from './values.ts';

interface Session {
  aliveUntilMs: number;
  /** Whether the member has called this coordinator. Until then, it may be calling a deposed one. */
  hasCalled: boolean;
  /** The deadline for releasing each revoked partition, keyed by `topic-partition`. */
  releases: ReadonlyMap<string, number>;
  /** The earliest deadline in `releases`, or infinity if there is none. */
  releaseUntilMs: number;
  /** The member state from which `releases` was computed. */
  member: Member | undefined;
  /** What the member's heartbeats have reported about its stream, and in which epoch. Undefined before the first. */
  stream?: { readonly starts: StreamStarts; readonly memberEpoch: number };
  /** See `HeartbeatAnswer`. */
  stalledMs?: number;
  committedAtMs?: number;
}

/** How long a new member may stay silent while other members are heard. */
const joinGraceMs = 6_000;

export class Sessions {
  readonly #timeoutMs: number;
  readonly #joinGraceMs: number;
  readonly #groups = new Map<string, Map<string, Session>>();
  /** By group ID, for the groups that have a suspect. */
  readonly #suspicions = new Map<string, Suspicions>();

  constructor({ sessionTimeoutMs, heartbeatMs }: GroupLimits) {
    this.#timeoutMs = sessionTimeoutMs;
    this.#joinGraceMs = Math.max(joinGraceMs, 3 * heartbeatMs);
  }

  /** Extends a member's session. Some members choose their own timeout. */
  touch(groupId: string, memberId: string, nowMs: number, timeoutMs: number = this.#timeoutMs): void {
    const session = this.#sessionOf(groupId, memberId, nowMs);
    session.aliveUntilMs = nowMs + timeoutMs;
    session.hasCalled = true;
    const suspicions = this.#suspicions.get(groupId);
    suspicions?.clear(memberId);
    suspicions?.witness(nowMs);
  }

  /** Gives the member its full timeout again for the partitions that it must release. */
  extendReleases(groupId: string, memberId: string): void {
    const session = this.#groups.get(groupId)?.get(memberId);
    if (session === undefined) return;
    session.releases = new Map();
    session.member = undefined;
  }

  /** Call this after `touch`. A report from an older epoch was delayed in transit, and is ignored. */
  noteStream(groupId: string, memberId: string, starts: StreamStarts, memberEpoch: number): void {
    const session = this.#groups.get(groupId)?.get(memberId);
    if (session === undefined || memberEpoch < (session.stream?.memberEpoch ?? 0)) return;
    session.stream = { starts, memberEpoch };
  }

  /** Returns undefined if the member has sent this coordinator no heartbeat yet. */
  streamStartsOf(groupId: string, memberId: string): StreamStarts | undefined {
    return this.#groups.get(groupId)?.get(memberId)?.stream?.starts;
  }

  /** Call this after `touch`, when the member commits or joins again. */
  noteProgress(groupId: string, memberId: string, nowMs: number): void {
    const session = this.#groups.get(groupId)?.get(memberId);
    if (session === undefined) return;
    session.stalledMs = 0;
    session.committedAtMs = nowMs;
  }

  /** Call this after `touch`. Returns the time that is known now. A gateway may not have seen the member's last commit yet. */
  noteStall(groupId: string, memberId: string, reportedMs: number | undefined, nowMs: number): number {
    const session = this.#groups.get(groupId)?.get(memberId);
    if (session === undefined) return 0;
    const { committedAtMs = Number.NEGATIVE_INFINITY } = session;
    if (reportedMs !== undefined) session.stalledMs = Math.min(reportedMs, nowMs - committedAtMs);
    return session.stalledMs ?? 0;
  }

  hasCalled(groupId: string, memberId: string): boolean {
    return this.#groups.get(groupId)?.get(memberId)?.hasCalled === true;
  }

  suspect(groupId: string, memberId: string, graceMs: number, nowMs: number): void {
    this.#suspicions.getOrInsertComputed(groupId, () => new Suspicions()).suspect(memberId, graceMs, nowMs);
  }

  /** Suspects a new member until its next call, because the response with its ID may be lost, and its client would join again. */
  suspectNewcomer(groupId: string, memberId: string, nowMs: number): void {
    this.suspect(groupId, memberId, this.#joinGraceMs, nowMs);
  }

  /** Returns the suspects that have stayed silent for their grace period. */
  presumedDead(groupId: string): string[] {
    return this.#suspicions.get(groupId)?.overdue() ?? [];
  }

  /** Forgets the suspects whose join was never stored. */
  forgetStrangers(groups: ReadonlyMap<string, Group>): void {
    for (const [groupId, suspicions] of this.#suspicions) {
      for (const memberId of suspicions.suspects()) {
        if (groups.get(groupId)?.members.has(memberId) !== true) suspicions.clear(memberId);
      }
      if (suspicions.isEmpty) this.#suspicions.delete(groupId);
    }
  }

  forget(groupId: string, memberId: string): void {
    const sessions = this.#groups.get(groupId);
    sessions?.delete(memberId);
    this.#suspicions.get(groupId)?.clear(memberId);
    if (sessions?.size === 0) this.#groups.delete(groupId);
  }

  /**
   * Returns the members that have missed a deadline. Call this about once a second, because a timeout starts at the
   * first call that observes its cause.
   */
  overdue({ groupId, members }: Group, nowMs: number): string[] {
    const overdue: string[] = [];
    for (const [memberId, member] of members) {
      // A deposed coordinator may respond for the default timeout, so a shorter one counts only from the member's next call.
      const timeoutMs = member.classic?.sessionTimeoutMs ?? Math.max(this.#timeoutMs, member.sessionTimeoutMs ?? 0);
      const session = this.#sessionOf(groupId, memberId, nowMs + timeoutMs);
      if (session.member !== member) {
        session.member = member;
        session.releases = releasesOf(member, session.releases, nowMs);
        session.releaseUntilMs = firstOf(session.releases.values());
      }
      if (nowMs >= Math.min(session.aliveUntilMs, session.releaseUntilMs)) overdue.push(memberId);
    }
    return overdue;
  }

  /** `aliveUntilMs` applies if the session is new. */
  #sessionOf(groupId: string, memberId: string, aliveUntilMs: number): Session {
    const sessions = this.#groups.getOrInsertComputed(groupId, () => new Map());
    let session = sessions.get(memberId);
    if (session === undefined) {
      session = {
        aliveUntilMs,
        hasCalled: false,
        releases: new Map(),
        releaseUntilMs: Number.POSITIVE_INFINITY,
        member: undefined,
      };
      sessions.set(memberId, session);
    }
    return session;
  }
}

/** Each partition gets the full timeout from its own revocation, whatever else the member has to release. */
function releasesOf(
  { held, target, consumer, rebalanceTimeoutMs }: Member,
  known: ReadonlyMap<string, number>,
  nowMs: number,
) {
  const releases = new Map<string, number>();
  for (const key of held.keys()) {
    if (!target.has(key) || consumer?.revoked.has(key)) releases.set(key, known.get(key) ?? nowMs + rebalanceTimeoutMs);
  }
  return releases;
}

function firstOf(times: Iterable<number>): number {
  let first = Number.POSITIVE_INFINITY;
  for (const time of times) first = Math.min(first, time);
  return first;
}
