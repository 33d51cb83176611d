/**
 * Decides a JoinGroup request: whether the member may join, whether that starts a rebalance, and what it is told.
 *
 * A client's request can wait for minutes, so it arrives here many times with the same join ID. Only the first changes
 * anything.
 */
import { DomainError } from '@fleetmq/shared';
import type { ClassicHead, ClassicMember, ClassicProtocol } from '../values.ts';
import { type ClassicChange, commonProtocols, hasJoined, metadataOf } from './change.ts';
import type { ClassicJoined, ClassicJoinRequest, Pending } from './requests.ts';

const noBytes = new Uint8Array(0);

/** `before` is the member that rejoins, or the static member that the request replaces. */
export function decideJoin(
  change: ClassicChange,
  request: ClassicJoinRequest,
  before: ClassicMember | undefined,
): void {
  const { joinId, instanceId, clientId, clientHost, protocolType, protocols, topics, sessionTimeoutMs } = request;
  assertConsistent(change, request, before);
  const { state } = change;
  const memberId = request.memberId || joinId;
  const rebalances = before === undefined || needsRebalance(state, before, request);
  if (before !== undefined && before.memberId !== memberId) {
    change.remove(before.memberId);
    if (state.leaderId === before.memberId) change.update({ leaderId: memberId });
  }
  if (state.protocolType !== protocolType) change.update({ protocolType });
  const joinedGeneration = state.generation + (rebalances ? 1 : 0);
  const assignment = before?.classic.assignment ?? noBytes;
  change.put({
    memberId,
    instanceId,
    clientId,
    rackId: '',
    topics,
    topicPattern: '',
    assignor: 'uniform',
    rebalanceTimeoutMs: request.rebalanceTimeoutMs,
    epoch: before?.epoch ?? 0,
    knownEpoch: 0,
    target: before?.target ?? new Map(),
    held: before?.held ?? new Map(),
    classic: { joinId, joinedGeneration, clientHost, sessionTimeoutMs, protocols, assignment },
  });
  if (rebalances) change.rebalance();
}

/**
 * If the next rebalance has already started, the member still gets the generation that it joined, as if that response
 * had been delayed. Its SyncGroup then makes it join again.
 */
export function joinResult({ state, members }: ClassicChange, member: ClassicMember): ClassicJoined | Pending {
  const { memberId } = member;
  if (hasJoined(member, state)) return { pending: true, memberId, sessionTimeoutMs: member.classic.sessionTimeoutMs };
  const { generation, protocolName, leaderId, phase } = state;
  const subscriptions = (memberId === leaderId ? [...members.values()] : []).flatMap((each) => {
    const metadata = metadataOf(each, protocolName);
    return metadata === undefined ? [] : [{ memberId: each.memberId, instanceId: each.instanceId, metadata }];
  });
  const assigned = phase === 'stable';
  return { pending: false, memberId, generation, protocolName, leaderId, members: subscriptions, assigned };
}

function needsRebalance(state: ClassicHead, before: ClassicMember, request: ClassicJoinRequest): boolean {
  if (state.phase === 'joining') return true;
  const { protocols, topics } = request;
  if (request.memberId === '') {
    // A restarted static member keeps its assignment. While the group is syncing, the leader knows only its old ID.
    const isSupported = protocols.some(({ name }) => name === state.protocolName);
    return state.phase === 'syncing' || !isSupported || topics.join() !== before.topics.join();
  }
  // The leader joins again when the partitions of a topic have changed.
  const isLeader = state.phase === 'stable' && state.leaderId === before.memberId;
  return isLeader || !areSame(protocols, before.classic.protocols);
}

function areSame(a: readonly ClassicProtocol[], b: readonly ClassicProtocol[]): boolean {
  const isSame = ({ name, metadata }: ClassicProtocol, other: ClassicProtocol): boolean =>
    name === other.name &&
    metadata.length === other.metadata.length &&
    metadata.every((byte, index) => byte === other.metadata[index]);
  return a.length === b.length && a.every((protocol, index) => isSame(protocol, b[index] as ClassicProtocol));
}

function assertConsistent(change: ClassicChange, request: ClassicJoinRequest, before: ClassicMember | undefined): void {
  const { groupId, protocolType, protocols } = request;
  const others = [...change.members.values()].filter((member) => member !== before);
  const names = protocols.map(({ name }) => name);
  let reason: string | undefined;
  if (protocolType === '' || names.length === 0) reason = 'a member needs a protocol type and at least one protocol';
  else if (others.length > 0 && protocolType !== change.state.protocolType) {
    reason = `the members of group ${groupId} have protocol type "${change.state.protocolType}", not "${protocolType}"`;
  } else if (commonProtocols(names, others).length === 0) {
    reason = `none of the protocols ${names.join(', ')} is supported by all members of group ${groupId}`;
  }
  if (reason !== undefined) throw new DomainError('INCONSISTENT_PROTOCOL', reason);
}
