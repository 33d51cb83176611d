/** How a node responds to vote and pre-vote requests, in any role (dissertation, sections 3.4, 3.6 and 4.1). */
import type { NodeState } from '../node-state.ts';
import { type NodeId, noNode, noTerm } from '../values/ids.ts';
import type { Message, MessageType } from '../values/message.ts';

export class Voter {
  readonly #node: NodeState;

  constructor(node: NodeState) {
    this.#node = node;
  }

  /** Takes a request of the current term, or a pre-vote of any. `leader` is the current term's, if it is known. */
  respond(request: Message, leader: NodeId): void {
    const node = this.#node;
    const { type, from, term, index, logTerm } = request;
    const isUndecided = node.vote === noNode && leader === noNode;
    const isFree = term === node.term ? isUndecided || node.vote === from : term > node.term;
    if (!isFree || node.log.isAheadOf({ index, term: logTerm })) {
      this.#reject(request);
      return;
    }
    if (type === 'MsgVote') {
      node.voteFor(from);
      node.timer.restart();
      node.logger.debug('voted for a candidate', { term, candidateId: from });
    }
    node.sendWhenDurable(responseTypeOf(request), from, { term });
  }

  /**
   * A node that is not a voter adds its last committed entry. If it was the leader and has removed itself, the others may not know that
   * the removal is committed. They would then still need its vote, which it denies them because its log is longer.
   */
  #reject(request: Message): void {
    const node = this.#node;
    // Term 0 in a response would bypass the receiver's checks.
    if (node.term === noTerm) return;
    const index = node.log.commit;
    const committedEntry = node.isVoter ? undefined : { index, term: node.log.termAt(index) ?? noTerm };
    node.sendWhenDurable(responseTypeOf(request), request.from, { reject: true, committedEntry });
  }
}

function responseTypeOf({ type }: Message): MessageType {
  return type === 'MsgVote' ? 'MsgVoteResp' : 'MsgPreVoteResp';
}
