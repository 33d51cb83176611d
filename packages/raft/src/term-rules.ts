/** Decides what the term of a message means for its receiver (dissertation, sections 3.3, 4.2.3 and 9.6). */
import type { Term } from '@fleetmq/shared';
import { noTerm } from './values/ids.ts';
import type { Message, MessageType } from './values/message.ts';

/**
 * - `handle`: the node stays in its term, and handles the message.
 * - `adopt`: it becomes a follower in the message's term, and then handles it.
 * - `depose`: it tells the sender, which still believes that it leads, about the newer term. Pre-votes and the lease can keep a node
 *   from requesting votes, which is how that leader would otherwise learn the term.
 */
export type TermVerdict = 'handle' | 'adopt' | 'depose' | 'ignore';

export interface Receiver {
  readonly term: Term;
  /** Whether it leads, or has heard from a leader so recently that it must not help to replace it. */
  readonly hasLease: boolean;
}

/** The handlers of these two compare the terms themselves. All other stale messages are ignored. */
const staleVerdicts: Partial<Record<MessageType, TermVerdict>> = {
  MsgPreVote: 'handle',
  MsgStorageAppendResp: 'handle',
  MsgApp: 'depose',
  MsgHeartbeat: 'depose',
};

export function judgeTerm(message: Message, receiver: Receiver): TermVerdict {
  if (message.term === noTerm || message.term === receiver.term) return 'handle';
  if (message.term > receiver.term) return judgeNewer(message, receiver);
  return staleVerdicts[message.type] ?? 'ignore';
}

function judgeNewer({ type, reject, transfer }: Message, { hasLease }: Receiver): TermVerdict {
  // In a transfer, the leader itself wants to be replaced.
  const challengesLeader = (type === 'MsgVote' || type === 'MsgPreVote') && !transfer;
  if (challengesLeader && hasLease) return 'ignore';
  // A pre-vote and its grant name the term that the candidate would start, which nobody has entered.
  const isHypothetical = type === 'MsgPreVote' || (type === 'MsgPreVoteResp' && !reject);
  return isHypothetical ? 'handle' : 'adopt';
}
