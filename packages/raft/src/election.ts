/**
 * Elections: who may start one, which vote requests are sent, and who gets a vote.
 *
 * A node votes at most once per term, only for an up-to-date log, and sends the vote only once it is durable (send.ts).
 * A pre-vote changes nothing on the node that grants it, and can be granted to many. Learners vote when asked, because
 * they may be voters without knowing it yet, and an election could depend on them. A response carries the request's
 * term, or a pre-candidate campaigning for a higher term would drop it as stale.
 *
 * Source: dissertation, sections 3.4, 3.6, 9.6 and 4.2.3.
 */
import type { Term } from '@fleetmq/shared';
import { isPromotable, type RaftCore } from './core.ts';
import { hex } from './logger.ts';
import { type EntryId, type Message, type MessageType, noNode } from './messages.ts';
import { isVoter, jointVoters } from './quorum.ts';
import { becomeCandidate, becomeFollower, becomePreCandidate } from './roles.ts';
import { send } from './send.ts';

/** A `transfer` campaign is requested by the leader. It skips the pre-vote and overrides the check-quorum lease. */
export type CampaignType = 'pre-election' | 'election' | 'transfer';

/** Starts an election, unless this node is the leader, is not promotable, or has unapplied configuration changes. */
export function startElection(core: RaftCore, type: CampaignType): void {
  const { logger } = core.config;
  if (core.role === 'StateLeader') {
    logger.debug(`${hex(core.id)} ignoring MsgHup because already leader`);
    return;
  }
  if (!isPromotable(core)) {
    logger.warn(`${hex(core.id)} is unpromotable and can not campaign`);
    return;
  }
  // A leader must know the configuration that holds at the end of its committed log.
  if (hasUnappliedConfChange(core)) {
    logger.warn(
      `${hex(core.id)} cannot campaign at term ${core.term} since there are still pending configuration changes to apply`,
    );
    return;
  }
  logger.info(`${hex(core.id)} is starting a new election at term ${core.term}`);
  campaign(core, type);
}

/** The type of election that a timeout starts. */
export function timeoutCampaign(core: RaftCore): CampaignType {
  return core.config.preVote ? 'pre-election' : 'election';
}

export function campaign(core: RaftCore, type: CampaignType): void {
  let question: MessageType = 'MsgVote';
  if (type === 'pre-election') {
    becomePreCandidate(core);
    question = 'MsgPreVote';
  } else {
    becomeCandidate(core);
  }
  const term = (type === 'pre-election' ? core.term + 1 : core.term) as Term;
  const last = core.log.lastEntryId();
  for (const to of jointVoters(core.tracker.config.voters)) {
    if (to === core.id) {
      // The node votes for itself. The vote counts once it is durable.
      send(core, answerType(question), { to, term });
      continue;
    }
    core.config.logger.info(
      `${hex(core.id)} ${describeLast(last)} sent ${question} request to ${hex(to)} at term ${core.term}`,
    );
    send(core, question, { to, term, index: last.index, logTerm: last.term, transfer: type === 'transfer' });
  }
}

/** Whether to ignore a vote request because this node knows of a leader whose lease has not expired. */
export function isInLease(core: RaftCore, message: Message): boolean {
  const { checkQuorum, electionTicks, logger } = core.config;
  if (message.transfer || !checkQuorum || core.lead === noNode || core.electionElapsed >= electionTicks) return false;
  logger.info(
    `${describeRequest(core, 'ignored', message)}: lease is not expired (remaining ticks: ${electionTicks - core.electionElapsed})`,
  );
  return true;
}

/** Responds to a MsgVote for the current term, or to a MsgPreVote for the current or a later term. */
export function answerVote(core: RaftCore, message: Message): void {
  const { type, from } = message;
  const canVote =
    core.vote === from ||
    (core.vote === noNode && core.lead === noNode) ||
    (type === 'MsgPreVote' && message.term > core.term);
  if (!canVote || !core.log.isUpToDate({ index: message.index, term: message.logTerm })) {
    refuseVote(core, message);
    return;
  }
  core.config.logger.info(describeRequest(core, 'cast', message));
  send(core, answerType(type), { to: from, term: message.term });
  if (type === 'MsgVote') {
    core.electionElapsed = 0;
    core.vote = from;
  }
}

/**
 * Rejects a vote request with this node's term, so that the candidate can catch up.
 *
 * A node that was removed or demoted to a learner also sends its last committed entry. The candidate may not know that
 * the change is committed and may still need this node's vote, which it can never get if this node's log is longer.
 * With the commit index, the candidate applies the change and no longer needs the vote.
 */
export function refuseVote(core: RaftCore, message: Message): void {
  core.config.logger.info(describeRequest(core, 'rejected', message));
  // A node at term 0 has no term to respond with, so the candidate is left to time out.
  if (core.term === 0) return;
  send(core, answerType(message.type), {
    to: message.from,
    term: core.term,
    reject: true,
    committedEntry: isVoter(core.tracker.config.voters, core.id) ? undefined : core.log.committedEntryId(),
  });
}

/** Adopts the commit index carried by a vote rejection, if the local log has the entry that it names. */
export function learnCommit(core: RaftCore, { committedEntry }: Message): void {
  if (committedEntry === undefined || core.role === 'StateLeader' || !core.log.maybeCommit(committedEntry)) return;
  // Membership must not change during an election. Abandon this one, so that the next counts the new voters.
  if (core.role !== 'StateFollower' && hasUnappliedConfChange(core)) becomeFollower(core, core.term, noNode);
}

function hasUnappliedConfChange(core: RaftCore): boolean {
  return core.log.someUnapplied((entry) => entry.type !== 'EntryNormal');
}

function answerType(question: MessageType): MessageType {
  return question === 'MsgPreVote' ? 'MsgPreVoteResp' : 'MsgVoteResp';
}

function describeLast(id: EntryId): string {
  return `[logterm: ${id.term}, index: ${id.index}]`;
}

function describeRequest(core: RaftCore, verb: 'cast' | 'rejected' | 'ignored', message: Message): string {
  const { term, index } = core.log.lastEntryId();
  const own = `${hex(core.id)} [logterm: ${term}, index: ${index}, vote: ${hex(core.vote)}]`;
  const preposition = verb === 'cast' ? 'for' : 'from';
  const asker = describeLast({ index: message.index, term: message.logTerm });
  return `${own} ${verb} ${message.type} ${preposition} ${hex(message.from)} ${asker} at term ${core.term}`;
}
