/**
 * The single entry point for messages. It first compares terms: a newer term turns any node into a follower, and an
 * older one is usually ignored. It then handles the few message types common to all roles, and finally dispatches by
 * role.
 *
 * A newer term does not win for a vote request while a leader is known to be alive (check-quorum), or for pre-vote
 * messages, which refer to terms that no node has entered. An older term is not ignored from a stale leader, which must
 * learn the new term even if it never sees a vote request, or from a stale pre-candidate, which could otherwise stay
 * stuck after a network partition.
 */
import type { DomainError } from '@fleetmq/shared';
import { stepCandidate } from './candidate.ts';
import type { RaftCore } from './core.ts';
import { answerVote, isInLease, learnCommit, refuseVote, startElection, timeoutCampaign } from './election.ts';
import { entriesSize } from './entry-size.ts';
import { stepFollower } from './follower.ts';
import { stepLeader } from './leader.ts';
import { hex } from './logger.ts';
import { appliedTo } from './membership/membership.ts';
import { lastIndexOf, type Message, noNode, type Snapshot } from './messages.ts';
import { reduceUncommitted } from './proposals.ts';
import { becomeFollower } from './roles.ts';
import { send } from './send.ts';

/** Returns an error if the message is a request that was rejected. Other messages never produce one. */
export function step(core: RaftCore, message: Message): DomainError | undefined {
  learnCommit(core, message);
  if (message.term > core.term) {
    if (!enterNewerTerm(core, message)) return undefined;
  } else if (message.term !== 0 && message.term < core.term) {
    answerOlderTerm(core, message);
    return undefined;
  }
  switch (message.type) {
    case 'MsgHup':
      startElection(core, timeoutCampaign(core));
      return undefined;
    case 'MsgStorageAppendResp':
      if (message.index !== 0) core.log.unstable.stableTo({ index: message.index, term: message.logTerm });
      if (message.snapshot !== undefined) installedSnapshot(core, message.snapshot);
      return undefined;
    case 'MsgStorageApplyResp':
      if (message.entries.length > 0) {
        appliedTo(core, lastIndexOf(message.entries), entriesSize(message.entries));
        reduceUncommitted(core, message.entries);
      }
      return undefined;
    case 'MsgVote':
    case 'MsgPreVote':
      answerVote(core, message);
      return undefined;
    default:
      return stepRole(core, message);
  }
}

function stepRole(core: RaftCore, message: Message): DomainError | undefined {
  if (core.role === 'StateLeader') return stepLeader(core, message);
  if (core.role === 'StateFollower') return stepFollower(core, message);
  return stepCandidate(core, message);
}

/** Returns false if the message must be ignored. */
function enterNewerTerm(core: RaftCore, message: Message): boolean {
  const { type, from, term } = message;
  if ((type === 'MsgVote' || type === 'MsgPreVote') && isInLease(core, message)) return false;
  if (type === 'MsgPreVote') return true;
  // A granted pre-vote does not change the term, which increases only once a majority has granted it. A rejection
  // carries the real term of the node that sent it.
  if (type === 'MsgPreVoteResp' && !message.reject) return true;
  core.config.logger.info(
    `${hex(core.id)} [term: ${core.term}] received a ${type} message with higher term from ${hex(from)} [term: ${term}]`,
  );
  const isFromLeader = type === 'MsgApp' || type === 'MsgHeartbeat' || type === 'MsgSnap';
  becomeFollower(core, term, isFromLeader ? from : noNode);
  return true;
}

function answerOlderTerm(core: RaftCore, message: Message): void {
  const { type, from } = message;
  const { checkQuorum, preVote, logger } = core.config;
  if ((checkQuorum || preVote) && (type === 'MsgHeartbeat' || type === 'MsgApp')) {
    // This node may have increased its term while partitioned. Its vote requests would be ignored, so this response
    // reports the new term to the leader. A removed node gets no messages from a leader, so it cannot raise anyone's
    // term this way.
    send(core, 'MsgAppResp', { to: from });
  } else if (type === 'MsgPreVote') {
    refuseVote(core, message);
  } else if (type === 'MsgStorageAppendResp') {
    // Writes from the new term that are still in flight may have overwritten these entries. Marking them as stable
    // could make the log read stale entries from storage (the ABA problem). A response from the new term will mark
    // them.
    if (message.index !== 0) {
      logger.info(
        `${hex(core.id)} [term: ${core.term}] ignored entry appends from a ${type} message with lower term [term: ${message.term}]`,
      );
    }
    // A snapshot holds committed state, which is valid in any term.
    if (message.snapshot !== undefined) installedSnapshot(core, message.snapshot);
  } else {
    logger.info(
      `${hex(core.id)} [term: ${core.term}] ignored a ${type} message with lower term from ${hex(from)} [term: ${message.term}]`,
    );
  }
}

function installedSnapshot(core: RaftCore, snapshot: Snapshot): void {
  core.log.unstable.stableSnapshotTo(snapshot.index);
  appliedTo(core, snapshot.index, 0);
}
