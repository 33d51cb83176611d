/**
 * Moves a node between its roles, and gives each message to the role that it concerns. A role holds only its own state, and a change
 * of role replaces it with a new one, so nothing is ever reset.
 */
import { assert, type LogIndex, type Term } from '@fleetmq/shared';
import type { ConfChange } from './membership/conf-change.ts';
import type { NodeState } from './node-state.ts';
import { Candidate, type Round } from './roles/candidate.ts';
import { Follower } from './roles/follower.ts';
import { Leader, type Tenure } from './roles/leader.ts';
import { Voter } from './roles/voter.ts';
import { judgeTerm } from './term-rules.ts';
import { type Entry, type EntryId, lastIndexOf } from './values/entry.ts';
import { noNode, noTerm } from './values/ids.ts';
import type { Message } from './values/message.ts';
import type { SoftState } from './values/state.ts';

export class Protocol {
  readonly #node: NodeState;
  readonly #voter: Voter;
  #role: Follower | Candidate | Leader;

  constructor(node: NodeState) {
    this.#node = node;
    this.#voter = new Voter(node);
    this.#role = new Follower(node);
  }

  get role(): Follower | Candidate | Leader {
    return this.#role;
  }

  /** Undefined unless the node leads. */
  get leader(): Leader | undefined {
    return this.#role instanceof Leader ? this.#role : undefined;
  }

  get softState(): SoftState {
    return { lead: this.#role.leader, role: this.#role.name };
  }

  tick(): void {
    if (this.#role instanceof Leader) this.#afterLeading(this.#role.tick());
    else if (this.#node.timer.tick()) this.#timeOut();
  }

  #timeOut(): void {
    if (this.#isEligible) this.campaign();
    // This node cannot replace the silent leader, but it must stop directing clients there.
    else if (this.#role instanceof Follower) this.#role.leader = noNode;
  }

  campaign(round: Round = 'pre-vote'): void {
    if (this.#role instanceof Leader) return;
    // With a change left to apply, it would count the wrong voters.
    if (this.#isEligible && !this.#node.applier.hasUnappliedChange()) {
      this.#startRound(round);
      return;
    }
    const { term, isVoter, log, applier, logger } = this.#node;
    const fields = { term, isVoter, applied: applier.applied, commit: log.commit };
    const text = 'no election is started, because only a voter with an up-to-date configuration may lead';
    // A voter that has just restarted has yet to apply its log, and then starts the election itself.
    if (this.#isEligible) logger.info(text, fields);
    else logger.warn(text, fields);
  }

  forgetLeader(): void {
    if (this.#role instanceof Follower) this.#role.leader = noNode;
  }

  applyChange(change: ConfChange, index: LogIndex): void {
    const { membership, logger } = this.#node;
    membership.apply(change, index);
    logger.debug('applied a configuration change', { index, ...membership.active.toConfState() });
    this.#afterLeading(this.leader?.reconfigure(change));
  }

  /** Takes a valid message. */
  receive(message: Message): void {
    const node = this.#node;
    if (message.committedEntry !== undefined) this.#learnCommitted(message.committedEntry);
    const verdict = judgeTerm(message, { term: node.term, hasLease: this.#hasLease });
    if (verdict === 'depose') node.sendWhenDurable('MsgAppResp', message.from);
    if (verdict === 'adopt') this.#follow(message.term);
    if (verdict === 'handle' || verdict === 'adopt') this.#dispatch(message);
  }

  get #hasLease(): boolean {
    return this.#role instanceof Leader || (this.#role.leader !== noNode && this.#node.timer.isFresh);
  }

  get #isEligible(): boolean {
    return this.#node.isVoter && this.#node.log.pendingSnapshot === undefined;
  }

  #dispatch(message: Message): void {
    const role = this.#role;
    switch (message.type) {
      case 'MsgPreVote':
      case 'MsgVote':
        this.#voter.respond(message, role.leader);
        break;
      case 'MsgPreVoteResp':
      case 'MsgVoteResp':
        if (role instanceof Candidate) this.#count(role, message);
        break;
      case 'MsgApp':
      case 'MsgHeartbeat':
      case 'MsgSnap':
        if (role instanceof Follower) role.follow(message);
        if (role instanceof Candidate) this.#follow().follow(message);
        break;
      case 'MsgAppResp':
      case 'MsgHeartbeatResp':
        this.leader?.receive(message);
        break;
      case 'MsgTimeoutNow':
        if (role instanceof Follower) this.campaign('transfer');
        break;
      case 'MsgStorageAppendResp':
        this.#written(message);
        break;
      case 'MsgStorageApplyResp':
        this.#applied(lastIndexOf(message.entries), message.entries);
        break;
      case 'MsgStorageAppend':
      case 'MsgStorageApply':
        assert(false, 'the host does the work of a storage request, and steps only its responses');
    }
  }

  /** See "Completed writes" in packages/raft/README.md. */
  #written({ term, index, logTerm, snapshot }: Message): void {
    const { log } = this.#node;
    if (term === this.#node.term) log.entriesWritten({ index, term: logTerm });
    if (snapshot === undefined) return;
    log.snapshotWritten(snapshot.index);
    this.#applied(snapshot.index, []);
  }

  /** Takes the committed entry that a non-voter's rejection names. It is true in every term, so even a stale message counts. */
  #learnCommitted(entry: EntryId): void {
    const { log, applier } = this.#node;
    if (this.#role instanceof Leader || entry.term === noTerm || !log.has(entry)) return;
    const hasRisen = log.raiseCommit(entry.index);
    if (hasRisen && this.#role instanceof Candidate && applier.hasUnappliedChange()) this.#follow();
  }

  #applied(index: LogIndex, entries: readonly Entry[]): void {
    this.#node.applier.done(index, entries);
    this.leader?.applied(entries);
  }

  #count(candidate: Candidate, response: Message): void {
    const result = candidate.count(response);
    if (result === 'VoteLost') this.#follow();
    if (result !== 'VoteWon') return;
    if (candidate.isPreVote) this.#startRound('election');
    else this.#lead();
  }

  #afterLeading(tenure: Tenure | undefined): void {
    if (tenure === 'ends') this.#follow();
  }

  #follow(newTerm?: Term): Follower {
    const node = this.#node;
    if (this.#role instanceof Leader) {
      const reason =
        newTerm === undefined ? 'it has lost its quorum or its vote' : 'another node has started a newer term';
      node.logger.info('no longer the leader', { term: node.term, reason });
    }
    if (newTerm !== undefined) node.enterTerm(newTerm);
    node.timer.redraw();
    const follower = new Follower(node);
    this.#role = follower;
    return follower;
  }

  #startRound(round: Round): void {
    const node = this.#node;
    if (round !== 'pre-vote') {
      node.enterTerm((node.term + 1) as Term);
      node.voteFor(node.id);
      node.timer.redraw();
    }
    node.logger.debug('requesting votes', { round, term: node.term });
    const candidate = new Candidate(node, round);
    this.#role = candidate;
    candidate.requestVotes();
  }

  #lead(): void {
    const node = this.#node;
    assert(node.vote === node.id, 'a leader has voted for itself');
    node.timer.redraw();
    node.logger.info('won the election', { term: node.term, electedId: node.id });
    const leader = new Leader(node);
    this.#role = leader;
    leader.beginTerm();
  }
}
