/**
 * Appends entries to a leader's log: the host's proposals, forwarded proposals and the leader's own entries.
 *
 * A proposal is rejected (PROPOSAL_DROPPED) during a leadership transfer, if the leader is no longer a member, or if
 * the uncommitted tail is full. At most one configuration change is in flight. One that arrives too early, or cannot be
 * applied to the active configuration, becomes an empty entry, so that positions within its batch stay the same.
 */
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { RaftCore } from './core.ts';
import { payloadSize } from './entry-size.ts';
import { hex } from './logger.ts';
import { applyToConfig } from './membership/conf-apply.ts';
import {
  asJointChange,
  type ConfChange,
  decodeConfChange,
  encodeConfChange,
  leavesJoint,
} from './membership/conf-change.ts';
import { describeConfChange, describeConfig } from './membership/describe-config.ts';
import { type Entry, emptyBytes, noIndex, noNode, noTerm, shift } from './messages.ts';
import { broadcastAppend } from './replication.ts';
import { send } from './send.ts';

/** An entry that has not been assigned a term and index yet. */
export type Proposal = Pick<Entry, 'type' | 'data'>;

export function proposalDropped(core: RaftCore): DomainError {
  const hint = core.lead === noNode || core.lead === core.id ? {} : { leaderHint: String(core.lead) };
  return new DomainError('PROPOSAL_DROPPED', 'raft proposal dropped', hint);
}

/** Creates an entry for MsgProp, with its term and index unset. */
export function createProposal({ type, data }: Proposal): Entry {
  return { term: noTerm, index: noIndex, type, data };
}

export function createConfChangeProposal(change: ConfChange): Entry {
  return createProposal(encodeConfChange(change));
}

/** The leader's own proposal to leave a joint configuration. It is empty, so that no size limit can reject it. */
export const autoLeaveProposal: Entry = createProposal({ type: 'EntryConfChangeV2', data: emptyBytes });

/** Handles proposals on a leader. If an error is returned, none of them was appended. */
export function proposeOnLeader(core: RaftCore, proposals: readonly Proposal[]): DomainError | undefined {
  const { logger } = core.config;
  if (!core.tracker.progress.has(core.id)) return proposalDropped(core);
  if (core.leadTransferee !== noNode) {
    logger.debug(
      `${hex(core.id)} [term ${core.term}] transfer leadership to ${hex(core.leadTransferee)} is in progress; dropping proposal`,
    );
    return proposalDropped(core);
  }
  const { pendingConfIndex } = core;
  let checked: readonly Proposal[];
  try {
    checked = checkConfChanges(core, proposals);
  } catch (error) {
    if (isDomainError(error)) return error;
    throw error;
  }
  if (!appendEntries(core, checked)) {
    core.pendingConfIndex = pendingConfIndex;
    return proposalDropped(core);
  }
  broadcastAppend(core);
  return undefined;
}

/**
 * Assigns the term and indexes and appends the entries. Returns false and appends none if the uncommitted tail is full.
 */
export function appendEntries(core: RaftCore, proposals: readonly Proposal[]): boolean {
  const last = core.log.lastIndex();
  const entries = proposals.map(
    ({ type, data }, position): Entry => ({ term: core.term, index: shift(last, 1 + position), type, data }),
  );
  if (!increaseUncommitted(core, entries)) {
    core.config.logger.warn(
      `${hex(core.id)} appending new entries to log would exceed uncommitted entry size limit; dropping proposal`,
    );
    return false;
  }
  core.log.append(entries);
  // The leader acknowledges its own entries, but only once they are durable (send.ts).
  send(core, 'MsgAppResp', { to: core.id, index: core.log.lastIndex() });
  return true;
}

/** An empty tail accepts a proposal of any size, and empty entries are always accepted. */
function increaseUncommitted(core: RaftCore, entries: readonly Entry[]): boolean {
  const bytes = payloadSize(entries);
  const total = core.uncommittedBytes + bytes;
  if (core.uncommittedBytes > 0 && bytes > 0 && total > core.config.maxUncommittedEntriesSize) return false;
  core.uncommittedBytes = total;
  return true;
}

export function reduceUncommitted(core: RaftCore, entries: readonly Entry[]): void {
  core.uncommittedBytes = Math.max(0, core.uncommittedBytes - payloadSize(entries));
}

/** Throws INVALID_REQUEST, without changing any state, if a configuration change cannot be decoded. */
function checkConfChanges(core: RaftCore, proposals: readonly Proposal[]): readonly Proposal[] {
  const changes = proposals.map(({ type, data }) =>
    type === 'EntryNormal' ? undefined : decodeConfChange(type, data),
  );
  const last = core.log.lastIndex();
  return proposals.map((proposal, position) => {
    const change = changes[position];
    if (change === undefined) return proposal;
    const reason = core.config.disableConfChangeValidation ? undefined : reasonAgainst(core, change);
    if (reason === undefined) {
      core.pendingConfIndex = shift(last, 1 + position);
      return proposal;
    }
    core.config.logger.info(
      `${hex(core.id)} ignoring conf change ${describeConfChange(change)} at config ${describeConfig(core.tracker.config)}: ${reason}`,
    );
    return { type: 'EntryNormal', data: emptyBytes };
  });
}

function reasonAgainst(core: RaftCore, change: ConfChange): string | undefined {
  const isJoint = core.tracker.config.voters.outgoing.size > 0;
  const joint = asJointChange(change);
  const wantsLeave = joint.changes.length === 0;
  if (core.pendingConfIndex > core.log.applied) {
    return `possible unapplied conf change at index ${core.pendingConfIndex} (applied to ${core.log.applied})`;
  }
  if (isJoint && !wantsLeave) return 'must transition out of joint config first';
  if (!isJoint && wantsLeave) return 'not in joint state; refusing empty conf change';
  if (leavesJoint(joint)) return undefined;
  // This change will be applied to the configuration that is active now. Try it first, because a committed change that
  // cannot be applied would stop every node.
  try {
    applyToConfig(core, joint);
    return undefined;
  } catch (error) {
    if (isDomainError(error)) return error.message;
    throw error;
  }
}
