/**
 * Limits disk faults and operator requests to what the protocol guarantees to survive: a majority of every
 * configuration that may take effect keeps its disks. Requests and log entries with an unknown outcome count as applied
 * or not, whichever is worse.
 */
import { type ConfState, decodeConfChange, type Entry, operationsOf } from '@fleetmq/raft';
import type { LogIndex } from '@fleetmq/shared';
import type { SimCluster } from './cluster.ts';
import { isMemberOf, membersOf } from './configurations.ts';
import type { Invariants } from './invariants.ts';
import type { MemberHistory } from './member-history.ts';
import { halvesOf, quorumOf } from './quorums.ts';
import { isStranger, type Seat } from './seat.ts';

export class Survival {
  readonly #cluster: SimCluster;
  readonly #invariants: Invariants;
  readonly #history: MemberHistory;

  constructor(cluster: SimCluster, invariants: Invariants, history: MemberHistory) {
    this.#cluster = cluster;
    this.#invariants = invariants;
    this.#history = history;
  }

  get #newest() {
    return this.#invariants.reference.configurations.newest;
  }

  /** Members whose disk is lost, or too corrupt to start from. */
  get lost(): readonly Seat[] {
    return membersOf(this.#newest.confState)
      .map((id) => this.#cluster.seat(id))
      .filter((seat) => this.isLost(seat) || seat.isBroken);
  }

  /** Whether the seat is a member but no longer has the disk that its peers know. */
  isLost({ id, diskId, isWiped }: Seat): boolean {
    if (!isMemberOf(this.#newest, id)) return false;
    const holder = this.#invariants.disks.holderOf(id, this.#newest);
    return holder === undefined ? isWiped : holder.diskId !== diskId;
  }

  /** Whether no membership change is in flight. */
  get isSettled(): boolean {
    return this.#history.open.length === 0 && this.#openChanges().length === 0;
  }

  /**
   * Whether a member may lose its disk. It must have contacted all its peers, because they trust the first disk that
   * they see.
   */
  mayLose(seat: Seat, { joins }: { readonly joins: boolean }): boolean {
    return this.mayDamage(seat) && this.#isKnown(seat) && (joins || this.#mayBeStranger(seat));
  }

  mayDamage(seat: Seat): boolean {
    return seat.isDamaged || this.#survives({ lost: seat });
  }

  mayRemove(seat: Seat): boolean {
    return this.#survives({ removed: seat });
  }

  /** Whether no configuration depends on the seat's disk, so that it can be replaced at any time. */
  isFree({ id }: Seat): boolean {
    const isAsked = this.#history.open.some(({ controllerId }) => controllerId === id);
    const isInLog = this.#openChanges().some(({ nodeIds }) => nodeIds.includes(id));
    return !isAsked && !isInLog && !isMemberOf(this.#newest, id);
  }

  #survives({ lost, removed }: { readonly lost?: Seat; readonly removed?: Seat }): boolean {
    const isHealthy = (id: number): boolean => {
      const seat = this.#cluster.seat(id);
      return seat !== lost && !seat.isDamaged && !this.isLost(seat);
    };
    const requested = (kind: string): number[] =>
      this.#history.open.filter((each) => each.kind === kind).map(({ controllerId }) => controllerId);
    const inLogs = this.#openChanges().flatMap(({ nodeIds }) => nodeIds);
    const replaced = this.#newest.membership.replacing.map(({ replacedId }) => replacedId);
    const asked = removed === undefined ? [] : [removed.id];
    const goes = new Set([...requested('remove'), ...inLogs, ...replaced, ...asked]);
    const comes = new Set([...requested('add'), ...inLogs, ...this.#newest.confState.learners]);
    const older = this.#olderOf(isHealthy).flatMap((confState) => halvesOf(confState));
    if (!older.every((half) => half.filter(isHealthy).length >= quorumOf(half.length))) return false;
    return halvesOf(this.#newest.confState).every((half) => {
      const healthy = half.filter(isHealthy);
      const leaving = healthy.filter((id) => goes.has(id)).length;
      const joining = [...comes].filter((id) => !half.includes(id) && !isHealthy(id)).length;
      return healthy.length - leaving >= quorumOf(half.length - leaving + joining);
    });
  }

  /**
   * The older configurations that lagging voters still use. Without a leader to update them, they campaign under those.
   */
  #olderOf(isHealthy: (id: number) => boolean): readonly ConfState[] {
    const { reference, disks } = this.#invariants;
    const newest = this.#newest;
    const held = halvesOf(newest.confState)
      .flat()
      .filter(isHealthy)
      .flatMap((id) => disks.holderOf(id, newest) ?? []);
    const known = held.map(({ node, storage }) =>
      reference.configurations.at(node?.stateMachine.appliedIndex ?? storage.initialState().hardState.commit),
    );
    return known.filter((each) => each !== newest).map(({ confState }) => confState);
  }

  /** RaftIdentity relies on peers that know the previous disk to reject a wiped one. */
  #isKnown(seat: Seat): boolean {
    return this.#cluster.seats.every(({ isInUse, life }) => {
      if (!isInUse) return true;
      if (life?.node === undefined) return false;
      const { driver, identity } = life.node;
      return !membersOf(driver.confState).includes(seat.id) || identity.diskOf(seat.id) !== undefined;
    });
  }

  /** A majority of wiped initial voters would form a separate quorum, which an operator must not allow. */
  #mayBeStranger(seat: Seat): boolean {
    const first = this.#cluster.seats.filter(({ isFirst }) => isFirst);
    const strangers = first.filter((each) => each === seat || isStranger(each)).length;
    return seat.isFirst && first.length - strangers >= quorumOf(first.length);
  }

  /** Changes that appear in some log and are not known to be committed. */
  #openChanges(): readonly { readonly nodeIds: readonly number[] }[] {
    const { appliedIndex } = this.#invariants.reference;
    return this.#invariants.disks.all.flatMap(({ storage }) => {
      const from = Math.max(appliedIndex + 1, storage.firstIndex()) as LogIndex;
      const to = (storage.lastIndex() + 1) as LogIndex;
      const entries = from >= to ? [] : (storage.entries(from, to, Number.POSITIVE_INFINITY) ?? []);
      return entries.filter(({ type }) => type !== 'EntryNormal').map((entry) => ({ nodeIds: nodeIdsOf(entry) }));
    });
  }
}

function nodeIdsOf({ type, data }: Entry): readonly number[] {
  return operationsOf(decodeConfChange(type, data)).map(({ nodeId }) => nodeId);
}
