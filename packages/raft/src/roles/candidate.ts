/**
 * One round of an election (dissertation, sections 3.4 and 9.6). A pre-vote only asks whether the node could win the next term, so
 * that a node which cannot does not disturb the others by raising it.
 */
import type { Term } from '@fleetmq/shared';
import type { VoteResult } from '../membership/quorum.ts';
import type { NodeState } from '../node-state.ts';
import { type NodeId, noNode } from '../values/ids.ts';
import type { Message } from '../values/message.ts';

/** In a `transfer`, the leader has asked for the election, so the voters disregard its lease. */
export type Round = 'pre-vote' | 'election' | 'transfer';

export class Candidate {
  readonly name: 'StatePreCandidate' | 'StateCandidate';
  readonly leader: NodeId = noNode;
  readonly #node: NodeState;
  readonly #round: Round;
  readonly #votes = new Map<NodeId, boolean>();

  constructor(node: NodeState, round: Round) {
    this.name = round === 'pre-vote' ? 'StatePreCandidate' : 'StateCandidate';
    this.#node = node;
    this.#round = round;
  }

  get isPreVote(): boolean {
    return this.#round === 'pre-vote';
  }

  get #responseType(): 'MsgPreVoteResp' | 'MsgVoteResp' {
    return this.isPreVote ? 'MsgPreVoteResp' : 'MsgVoteResp';
  }

  /**
   * The node's own vote is a promise like any other, so it counts only once it is durable. The vote requests wait too. Otherwise a candidate
   * could crash, restart with a shorter log, campaign in the same term, and win with votes that were granted to its longer log.
   */
  requestVotes(): void {
    const node = this.#node;
    const { configuration, log } = node;
    const term = (this.isPreVote ? node.term + 1 : node.term) as Term;
    const { index, term: logTerm } = log.last;
    const request = { term, index, logTerm, transfer: this.#round === 'transfer' };
    for (const id of configuration.members.filter((member) => configuration.isVoter(member))) {
      if (id === node.id) node.sendWhenDurable(this.#responseType, id, { term });
      else if (this.isPreVote) node.send('MsgPreVote', id, request);
      else node.sendWhenDurable('MsgVote', id, request);
    }
  }

  /** Takes a response to a vote or pre-vote request. Only a voter's first response in this round counts. */
  count({ type, from, term, reject }: Message): VoteResult {
    if (type !== this.#responseType) return 'VotePending';
    // A pre-vote for a term that the node has since entered says nothing about the next one.
    if (this.isPreVote && !reject && term <= this.#node.term) return 'VotePending';
    if (!this.#votes.has(from)) this.#votes.set(from, !reject);
    return this.#node.configuration.tally(this.#votes);
  }
}
