/**
 * How candidates and pre-candidates handle messages of their own term: they count the responses to their vote requests,
 * and yield to a leader of that term. They ignore stale responses, which are those to the other role's requests and
 * pre-votes for a term that this node has since entered.
 */
import type { DomainError } from '@fleetmq/shared';
import type { RaftCore } from './core.ts';
import { campaign } from './election.ts';
import { followLeader } from './follower.ts';
import { hex } from './logger.ts';
import { type Message, noNode } from './messages.ts';
import { proposalDropped } from './proposals.ts';
import { dropRead } from './reads.ts';
import { broadcastAppend } from './replication.ts';
import { becomeFollower, becomeLeader } from './roles.ts';

export function stepCandidate(core: RaftCore, message: Message): DomainError | undefined {
  const { logger } = core.config;
  const ownAnswer = core.role === 'StatePreCandidate' ? 'MsgPreVoteResp' : 'MsgVoteResp';
  switch (message.type) {
    case 'MsgProp':
      logger.info(`${hex(core.id)} no leader at term ${core.term}; dropping proposal`);
      return proposalDropped(core);
    case 'MsgReadIndex':
      return dropRead(core);
    case 'MsgApp':
    case 'MsgHeartbeat':
    case 'MsgSnap':
      becomeFollower(core, message.term, message.from);
      followLeader(core, message);
      return undefined;
    case ownAnswer:
      if (!isOutdatedPreVote(core, message)) countVote(core, message);
      return undefined;
    case 'MsgTimeoutNow':
      logger.debug(
        `${hex(core.id)} [term ${core.term} state ${core.role}] ignored MsgTimeoutNow from ${hex(message.from)}`,
      );
      return undefined;
    default:
      return undefined;
  }
}

/**
 * Detects a pre-vote that was granted for a term that this node has since entered. Such a vote says nothing about the
 * next term, which the node is campaigning for now.
 */
function isOutdatedPreVote(core: RaftCore, { type, from, term, reject }: Message): boolean {
  if (type !== 'MsgPreVoteResp' || reject || term > core.term) return false;
  core.config.logger.info(`${hex(core.id)} [term: ${core.term}] ignored ${type} of ${hex(from)} for term ${term}`);
  return true;
}

function countVote(core: RaftCore, message: Message): void {
  const { logger } = core.config;
  const verdict = message.reject ? ' rejection' : '';
  logger.info(`${hex(core.id)} received ${message.type}${verdict} from ${hex(message.from)} at term ${core.term}`);
  core.tracker.recordVote(message.from, !message.reject);
  const { granted, rejected, result } = core.tracker.tallyVotes();
  logger.info(`${hex(core.id)} has received ${granted} ${message.type} votes and ${rejected} vote rejections`);
  if (result === 'VoteLost') {
    // Use this node's term, not the message's, because a pre-vote response can carry a term that no node has entered.
    becomeFollower(core, core.term, noNode);
  } else if (result === 'VoteWon' && core.role === 'StatePreCandidate') {
    campaign(core, 'election');
  } else if (result === 'VoteWon') {
    becomeLeader(core);
    broadcastAppend(core);
  }
}
