/**
 * One incarnation of a group member, using the RPCs directly. It joins, reads its assignment and reports it in
 * heartbeats, and stops reading a revoked partition before it stops reporting it. When it is rejected, it rejoins.
 */
import { isDomainError } from '@fleetmq/shared';
import type { MemberRef } from '../checks/group-ledger.ts';
import { type PartitionId, partitionName } from '../world.ts';
import type { MemberKind, MemberStatus } from './group-calls.ts';
import { PartitionReader, type ReaderParts } from './partition-reader.ts';

export interface MembershipParts extends Omit<ReaderParts, 'member'> {
  /** Returns a member ID that has never been used. */
  readonly nextMemberId: () => string;
  readonly kind: MemberKind;
  /** False if another process has taken over the instance ID, and rejoining would fence that process in turn. */
  readonly isNewest: () => boolean;
  readonly nowMs: () => number;
  readonly count: (what: string) => void;
}

const refusals: ReadonlySet<string> = new Set(['UNKNOWN_MEMBER', 'STALE_EPOCH']);

export class Membership {
  readonly #parts: MembershipParts;
  readonly #readers = new Map<string, PartitionReader>();
  #member: MemberRef = { memberId: '', memberEpoch: 0 };
  #isLeaving = false;

  constructor(parts: MembershipParts) {
    this.#parts = parts;
  }

  /** Resolves when the member has left. */
  async run(): Promise<void> {
    while (!this.#isLeaving) {
      try {
        await this.#live();
      } catch (error) {
        if (!isDomainError(error)) throw error;
        this.#parts.count(`members: ${error.code}`);
        if (error.code === 'UNKNOWN_MEMBER' && !this.#isLeaving)
          this.#parts.ledger.removed(this.#member.memberId, error.message);
        this.#parts.ledger.gone(this.#member.memberId);
        this.#isLeaving ||= !this.#parts.isNewest();
      }
      this.end();
      await this.#parts.pass(100);
    }
  }

  leave(): void {
    this.#isLeaving = true;
  }

  /** Called when the member's process is killed. */
  die(): void {
    const places = [...this.#readers.values()].flatMap(({ place, isStopped }) => (isStopped ? [] : [place]));
    this.end();
    this.#parts.ledger.died(this.#member.memberId, places);
  }

  /** Stops reading all partitions. */
  end(): void {
    for (const reader of this.#readers.values()) {
      reader.stop();
      this.#parts.ledger.released(this.#member.memberId, reader.place);
    }
    this.#readers.clear();
  }

  async #live(): Promise<void> {
    const { calls, pass, ledger, kind } = this.#parts;
    const memberId = this.#parts.nextMemberId();
    const joining = ledger.joins(memberId, kind.instanceId);
    let { heartbeatMs, assignment = [] } = await this.#told(() => calls.join(memberId, kind));
    joining.answered(assignment);
    while (!this.#isLeaving) {
      await pass(heartbeatMs);
      for (const reader of this.#readers.values()) void reader.commit();
      heartbeatMs = await this.#beat(heartbeatMs);
    }
    for (const reader of this.#readers.values()) reader.stop();
    await Promise.all([...this.#readers.values()].map((reader) => reader.commit()));
    this.end();
    ledger.gone(this.#member.memberId);
    await calls.leave(this.#member);
  }

  async #beat(heartbeatMs: number): Promise<number> {
    const owned = [...this.#readers.values()].map(({ place }) => place);
    try {
      return (await this.#told(() => this.#parts.calls.heartbeat(this.#member, owned))).heartbeatMs;
    } catch (error) {
      // Other errors say nothing about the membership, which lasts until the coordinator rejects it.
      if (!isDomainError(error) || refusals.has(error.code)) throw error;
      return heartbeatMs;
    }
  }

  async #told(call: () => Promise<MemberStatus>): Promise<MemberStatus> {
    const { ledger, nowMs } = this.#parts;
    const sentMs = nowMs();
    const memberStatus = await call();
    this.#member = memberStatus.member;
    ledger.heard(memberStatus.member, sentMs);
    if (memberStatus.assignment !== undefined) this.#take(memberStatus.assignment);
    return memberStatus;
  }

  #take(assignment: readonly PartitionId[]): void {
    const { ledger } = this.#parts;
    const wanted = new Map(
      assignment.map(({ topic, partition }) => [partitionName({ topic, partition }), { topic, partition }]),
    );
    for (const [name, reader] of this.#readers) if (!wanted.has(name)) void this.#release(name, reader);
    for (const [name, place] of wanted) {
      if (this.#readers.has(name)) continue;
      const reader = new PartitionReader(place, { ...this.#parts, member: () => this.#member });
      this.#readers.set(name, reader);
      ledger.granted(this.#member, place);
      void reader.run();
    }
  }

  /** The member keeps reporting the partition as owned until its final commit has ended. */
  async #release(name: string, reader: PartitionReader): Promise<void> {
    reader.stop();
    await reader.commit();
    if (this.#readers.get(name) !== reader) return;
    this.#parts.ledger.released(this.#member.memberId, reader.place);
    this.#readers.delete(name);
  }
}
