/**
 * Decides from the settings and the data directory whether a server runs alone, as a cluster's first server, as a member, or joins first.
 * It is pure, so every refusal leaves the directory untouched. A member must never start as a new, empty cluster.
 */
import { DomainError } from '@fleetmq/shared';
import type { Member } from './member-file.ts';

export interface StartFacts {
  readonly folder: string;
  /** The names in the data directory. */
  readonly entries: readonly string[];
  readonly member: Member | undefined;
  /** See `quorum.recover`. */
  readonly isRecovery?: boolean;
  readonly address: string | undefined;
  readonly mode: Member['mode'] | undefined;
  readonly invitation: Pick<Member, 'clusterId' | 'mode'> | undefined;
}

export type StartPlan =
  | { readonly kind: 'alone' }
  | { readonly kind: 'first' | 'join' | 'member'; readonly address: string; readonly mode: Member['mode'] };

export function planStart(facts: StartFacts): StartPlan {
  const { folder, entries, member, invitation } = facts;
  if (member !== undefined && member.state !== 'joining') return planMember(facts, member);
  if (facts.isRecovery) throw refusal(`quorum.recover: ${folder} is not the data directory of a cluster's server`);
  if (invitation !== undefined) return planJoin(facts, invitation);
  if (member !== undefined)
    throw refusal(`${folder} has begun to join a cluster: give join-file again, or empty that directory`);
  const { address, mode = entries.includes('security') ? 'secured' : undefined } = facts;
  if (address === undefined) return { kind: 'alone' };
  if (mode !== undefined) return { kind: 'first', address, mode };
  throw refusal(
    'security.mode is required with cluster.address: set it to secured, or to open to give everyone on that network full access',
  );
}

export function hasData(entries: readonly string[]): boolean {
  return entries.some((name) => /^((controller|broker)-\d+|meta\.json)$/.test(name));
}

export function removedText(folder: string, serverId: number): string {
  return `server ${serverId} has been removed from its cluster: wipe ${folder}, which cannot be used again`;
}

function planJoin(facts: StartFacts, invitation: NonNullable<StartFacts['invitation']>): StartPlan {
  const { folder, entries, member, address = member?.address, mode = 'secured' } = facts;
  if (hasData(entries) || (entries.includes('security') && member === undefined)) throw otherCluster(folder);
  if (address === undefined)
    throw refusal('join-file needs cluster.address, at which the other machines reach this one');
  if (mode === invitation.mode) return { kind: 'join', address, mode };
  if (mode === 'open')
    throw refusal('the invitation is for a secured cluster: leave out security.mode, or set it to secured');
  throw refusal(
    'the invitation is for an open cluster, in which everyone on the network has full access: to accept that, set security.mode to open',
  );
}

function planMember(facts: StartFacts, member: Member): StartPlan {
  const { folder, entries, invitation, address = member.address, mode = member.mode } = facts;
  const { serverId, state } = member;
  if (state === 'removed') throw refusal(removedText(folder, serverId));
  if (invitation !== undefined && invitation.clusterId !== member.clusterId) throw otherCluster(folder);
  if (state === 'started' && !entries.includes(`controller-${serverId}`)) {
    const advice = `put it back, or run fleetmq cluster remove-server ${serverId} and join again with an empty directory`;
    throw refusal(`${folder} has lost controller-${serverId}: ${advice}`);
  }
  return { kind: 'member', address, mode };
}

function otherCluster(folder: string): DomainError {
  return refusal(
    `${folder} already has a cluster's data, so it cannot join this one: use an empty data.folder, or leave out join-file`,
  );
}

function refusal(text: string): DomainError {
  return new DomainError('INVALID_CONFIG', text);
}
