/**
 * The conditions that current and former quorum members must meet once all faults end (P25). The configuration is not
 * joint, every member is running and caught up, no learner awaits promotion, and every removed node knows that it was
 * removed.
 */
import type { ControllerNode } from '@fleetmq/controller/sim';
import type { SimCluster } from './cluster.ts';
import { isMemberOf, membersOf } from './configurations.ts';
import type { Invariants } from './invariants.ts';
import type { SimOperator } from './operators.ts';
import type { Survival } from './survival.ts';

export interface SettlementParts {
  readonly cluster: SimCluster;
  readonly invariants: Invariants;
  readonly survival: Survival;
  /** Undefined if the run has no membership changes. */
  readonly operator: SimOperator | undefined;
}

export class Settlement {
  readonly #parts: SettlementParts;

  constructor(parts: SettlementParts) {
    this.#parts = parts;
  }

  /** Describes the first unmet condition, or returns undefined if all are met. */
  wants(): string | undefined {
    return this.#wantsOfMembers() ?? this.#wantsOfOthers();
  }

  #wantsOfMembers(): string | undefined {
    const { cluster, survival, operator } = this.#parts;
    const { reference, disks } = this.#parts.invariants;
    const { newest } = reference.configurations;
    if (operator?.isDone === false) return 'operators are still making changes';
    if (newest.confState.votersOutgoing.length > 0) return 'the configuration is joint';
    for (const id of membersOf(newest.confState)) {
      const seat = cluster.seat(id);
      // No operator will replace this member.
      if (survival.isLost(seat) || seat.isBroken) continue;
      const { node, appliedIndex = 0 } = disks.holderOf(id, newest) ?? {};
      if (node === undefined) return `controller ${id} is down`;
      if (appliedIndex !== reference.appliedIndex)
        return `controller ${id} is at ${appliedIndex}, not ${reference.appliedIndex}`;
    }
    const waiting = newest.membership.promoting.filter((id) => !survival.isLost(cluster.seat(id)));
    return waiting.length === 0 ? undefined : `controller ${waiting.join(', ')} is not promoted`;
  }

  /** A removed node must not lead, and must know of its removal if any of its peers can inform it. */
  #wantsOfOthers(): string | undefined {
    const { cluster, invariants } = this.#parts;
    const { newest } = invariants.reference.configurations;
    for (const { id, life } of cluster.seats) {
      if (life?.node === undefined || isMemberOf(newest, id)) continue;
      const { leadership, memberStatus } = life.node;
      if (leadership.isLeader) return `controller ${id} leads but is not a member`;
      if (memberStatus.state !== 'removed' && this.#canHear(life.node))
        return `controller ${id} was removed and does not know it`;
    }
    return undefined;
  }

  /** Whether the node's disk was removed, and one of its known peers is still a member with the same disk. */
  #canHear({ controllerId, driver, identity }: ControllerNode): boolean {
    const { reference, disks } = this.#parts.invariants;
    const { newest } = reference.configurations;
    const ownDisk = identity.diskOf(controllerId);
    if (!newest.membership.retired.some(({ diskId }) => diskId === ownDisk)) return false;
    return membersOf(driver.confState).some((id) => {
      const holder = disks.holderOf(id, newest);
      return isMemberOf(newest, id) && holder?.node !== undefined && identity.diskOf(id) === holder.diskId;
    });
  }
}
