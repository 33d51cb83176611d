/**
 * The controller membership data that Raft IDs do not cover: each member's address and disk, the learners awaiting
 * promotion, and the disks that were permanently removed. It is replicated: every configuration change carries the
 * whole value and replaces the previous one when applied. It starts empty, and the first leader records the disks of
 * the initial voters, because a wiped disk could rejoin if only some members remembered the original.
 *
 * A Raft ID belongs to a (node, disk) pair. A wiped disk has forgotten its votes and a removed one has missed later
 * decisions, so neither returns under its old identity. The node joins as a new member with a new disk.
 *
 * This file holds the pure rules for each change. `shell/quorum/member-changes.ts` decides who may propose one, and
 * when.
 *
 * Source: Ongaro, dissertation (2014), sections 4.1 and 4.2.
 */

import { DomainError, LimitExceeded } from '@fleetmq/shared';
import type { PeerAddress } from './peers.ts';

/** An initial voter has an empty host and port 0 until the membership changes. `quorum.peers` has its address. */
export interface Member extends PeerAddress {
  /** Empty until it is known. The disk that the member first sends a message from is the one that counts. */
  readonly diskId: string;
}

export interface Membership {
  /** Sorted by ID. Empty until the first change. */
  readonly members: readonly Member[];
  /** Learners that the leader promotes once they have caught up, sorted by ID. */
  readonly promoting: readonly number[];
  /** Up to `retiredMax` removed controllers, oldest first. */
  readonly retired: readonly Member[];
  /** Voters that are removed in the same step that promotes a learner. */
  readonly replacing: readonly Replacement[];
}

/** A learner that replaces a voter. */
export interface Replacement {
  readonly controllerId: number;
  readonly replacedId: number;
}

export const retiredMax = 1_000;
/** The limit counts both voters and learners. */
export const membersMax = 16;
const controllerIdMax = 2 ** 31 - 1;

export const noMembership: Membership = { members: [], promoting: [], retired: [], replacing: [] };

export function memberOf(membership: Membership, controllerId: number): Member | undefined {
  return membership.members.find((each) => each.controllerId === controllerId);
}

/** Whether this disk was removed from the quorum under this controller ID. */
export function isRetired(membership: Membership, controllerId: number, diskId: string): boolean {
  return membership.retired.some((each) => each.controllerId === controllerId && each.diskId === diskId);
}

export function withMember(membership: Membership, member: Member, promote: boolean): Membership {
  const { controllerId } = member;
  const others = membership.members.filter((each) => each.controllerId !== controllerId);
  const promoting = membership.promoting.filter((id) => id !== controllerId);
  return {
    ...membership,
    members: [...others, member].sort(byId),
    promoting: promote ? [...promoting, controllerId].sort((left, right) => left - right) : promoting,
  };
}

/**
 * Fills in the disk IDs that are now known for these members, and leaves their addresses unchanged. Returns undefined
 * if nothing is new. It also returns undefined until the disk of a member other than `ownId` is known, unless there is
 * no other member, because the change is not yet worth a log entry.
 */
export function withDisks(
  membership: Membership,
  ids: readonly number[],
  { ownId, diskOf }: { readonly ownId: number; readonly diskOf: (controllerId: number) => string | undefined },
): Membership | undefined {
  const members = [...ids]
    .sort((left, right) => left - right)
    .map((controllerId): Member => {
      const known = memberOf(membership, controllerId) ?? { controllerId, host: '', port: 0, diskId: '' };
      return known.diskId === '' ? { ...known, diskId: diskOf(controllerId) ?? '' } : known;
    });
  const isNew = members.some((each) => each.diskId !== (memberOf(membership, each.controllerId)?.diskId ?? ''));
  const isWorthIt = ids.length === 1 || members.some((each) => each.controllerId !== ownId && each.diskId !== '');
  return isNew && isWorthIt ? { ...membership, members } : undefined;
}

/** Clears the pending promotion of a learner that has become a voter or should no longer become one. */
export function withoutPromotion(membership: Membership, controllerId: number): Membership {
  const { promoting, replacing } = membership;
  return {
    ...membership,
    promoting: promoting.filter((id) => id !== controllerId),
    replacing: replacing.filter((each) => each.controllerId !== controllerId),
  };
}

/** Returns the voter that this learner will replace. */
export function replacedBy(membership: Membership, controllerId: number): number | undefined {
  return membership.replacing.find((each) => each.controllerId === controllerId)?.replacedId;
}

export function withoutMember(membership: Membership, controllerId: number): Membership {
  const gone = memberOf(membership, controllerId);
  const { members, promoting, retired, replacing } = membership;
  return {
    members: members.filter((each) => each.controllerId !== controllerId),
    promoting: promoting.filter((id) => id !== controllerId),
    replacing: replacing.filter((each) => each.controllerId !== controllerId && each.replacedId !== controllerId),
    retired: gone === undefined || gone.diskId === '' ? retired : [...retired, gone].slice(-retiredMax),
  };
}

/** As in `quorum.peers`, a host is a name or an IP address, but IPv6 addresses have no brackets here. */
const hostGrammar = /^[A-Za-z0-9._:-]{1,253}$/;

export function refusalOfAddress({ host, port }: Pick<Member, 'host' | 'port'>): DomainError | undefined {
  if (hostGrammar.test(host) && port >= 1 && port <= 65_535) return undefined;
  return invalid(`"${host}:${port}" is not a valid controller address`);
}

export type Addition =
  /** The controller is already a member, exactly as requested. */
  | { readonly kind: 'nothing' }
  /** The controller is already a member, but its address changes or it is now to be promoted. */
  | { readonly kind: 'update'; readonly next: Membership }
  | { readonly kind: 'add'; readonly next: Membership }
  | { readonly kind: 'refused'; readonly error: DomainError };

/**
 * Plans the addition of a controller. A member with the same disk is the same member: its address may change, and
 * `promote` may schedule a learner for promotion. A voter always remains a voter.
 */
export function planAddition(
  membership: Membership,
  member: Member,
  { promote, isVoter }: { readonly promote: boolean; readonly isVoter: boolean },
): Addition {
  const { controllerId, diskId } = member;
  const refused = refusalOfMember(member) ?? refusalBesideOthers(membership, member);
  if (refused !== undefined) return { kind: 'refused', error: refused };
  const known = memberOf(membership, controllerId);
  if (known === undefined) {
    if (membership.members.length < membersMax) return { kind: 'add', next: withMember(membership, member, promote) };
    const text = `the quorum already has the maximum of ${membership.members.length} controllers`;
    return { kind: 'refused', error: new LimitExceeded(text, { retriable: false }) };
  }
  if (known.diskId !== diskId) {
    const text = `controller ${controllerId} is already a member, with disk ${known.diskId || '(unknown)'}: remove it first`;
    return { kind: 'refused', error: invalid(text) };
  }
  const wasPromoting = membership.promoting.includes(controllerId);
  const willPromote = wasPromoting || (promote && !isVoter);
  const isSame = known.host === member.host && known.port === member.port && wasPromoting === willPromote;
  return isSame ? { kind: 'nothing' } : { kind: 'update', next: withMember(membership, member, willPromote) };
}

/** Plans the replacement of a voter by this controller, which is first added as a learner unless it already is one. */
export function planReplacement(
  membership: Membership,
  member: Member,
  { replacedId, voters }: { readonly replacedId: number; readonly voters: readonly number[] },
): Addition {
  const { controllerId } = member;
  const refuse = (text: string): Addition => ({ kind: 'refused', error: invalid(text) });
  if (!voters.includes(replacedId))
    return refuse(`controller ${replacedId} cannot be replaced because it is not a voter`);
  if (voters.includes(controllerId)) return refuse(`controller ${controllerId} is already a voter`);
  const rival = membership.replacing.find((each) => each.replacedId === replacedId);
  if (rival !== undefined && rival.controllerId !== controllerId) {
    return refuse(`controller ${rival.controllerId} is already replacing controller ${replacedId}: remove it first`);
  }
  const addition = planAddition(membership, member, { promote: true, isVoter: false });
  if (addition.kind === 'refused') return addition;
  const isSame = rival !== undefined && addition.kind === 'nothing';
  if (isSame) return addition;
  const base = addition.kind === 'nothing' ? membership : addition.next;
  const others = base.replacing.filter((each) => each.controllerId !== controllerId);
  const replacing = [...others, { controllerId, replacedId }].sort(byId);
  return { kind: addition.kind === 'add' ? 'add' : 'update', next: { ...base, replacing } };
}

function refusalOfMember(member: Member): DomainError | undefined {
  const { controllerId, diskId } = member;
  if (!Number.isSafeInteger(controllerId) || controllerId < 1 || controllerId > controllerIdMax) {
    return invalid(`invalid controller ID ${controllerId}: expected 1 to ${controllerIdMax}`);
  }
  if (diskId === '' || diskId.length > 64) return invalid(`invalid disk ID "${diskId}": expected 1 to 64 characters`);
  return refusalOfAddress(member);
}

function refusalBesideOthers({ members, retired }: Membership, member: Member): DomainError | undefined {
  const { controllerId, diskId, host, port } = member;
  if (retired.some((each) => each.diskId === diskId)) {
    return invalid(`disk ${diskId} was removed from the quorum: empty the data directory to get a new disk ID`);
  }
  const others = members.filter((each) => each.controllerId !== controllerId);
  const neighbour = others.find((each) => each.diskId === diskId);
  if (neighbour !== undefined) return invalid(`disk ${diskId} belongs to controller ${neighbour.controllerId}`);
  const lodger = others.find((each) => each.host === host && each.port === port);
  if (lodger !== undefined)
    return invalid(`${host}:${port} is already the address of controller ${lodger.controllerId}`);
  return undefined;
}

function invalid(text: string): DomainError {
  return new DomainError('INVALID_REQUEST', text);
}

export interface RemovalCase {
  readonly controllerId: number;
  readonly voters: readonly number[];
  readonly learners: readonly number[];
  readonly isActive: (controllerId: number) => boolean;
  /** Allows the removal even if the remaining voters would have no active majority. */
  readonly force: boolean;
}

/** Returns the reason why this controller cannot be removed, or undefined if it can. */
export function refusalToRemove({
  controllerId,
  voters,
  learners,
  isActive,
  force,
}: RemovalCase): DomainError | undefined {
  if (learners.includes(controllerId)) return undefined;
  if (!voters.includes(controllerId)) {
    return invalid(`controller ${controllerId} is not a member of the quorum`);
  }
  const rest = voters.filter((id) => id !== controllerId);
  if (rest.length === 0) {
    return invalid(`controller ${controllerId} is the only voter: add another one first`);
  }
  const active = rest.filter(isActive);
  const needed = Math.floor(rest.length / 2) + 1;
  if (active.length >= needed || force) return undefined;
  return new DomainError(
    'NOT_ENOUGH_REPLICAS',
    `removing controller ${controllerId} would leave ${rest.length} voters (${rest.join(', ')}), with ` +
      `${active.length} active and ${needed} needed: bring the others back first, or force the removal`,
    { retriable: false },
  );
}

function byId(left: { readonly controllerId: number }, right: { readonly controllerId: number }): number {
  return left.controllerId - right.controllerId;
}
