/**
 * Moves a node between its roles, and gives each message to the role that it concerns. A role holds only its own state, and a change
 * of role replaces it with a new one, so nothing is ever reset. Roles see only messages of the current term (dissertation, section 3.3).
 */
import { assert, type DomainError, type LogIndex, type Term } from '@fleetmq/shared';
import type { JointConfChange } from './membership/conf-change.ts';
import type { NodeState } from './node-state.ts';
import { Candidate, type Round } from './roles/candidate.ts';
import { Follower } from './roles/follower.ts';
import { Leader, type Tenure } from './roles/leader.ts';
import { Voter } from './roles/voter.ts';
import { type Entry, type EntryId, lastIndexOf } from './values/entry.ts';
import { noNode, noTerm } from './values/ids.ts';
import type { Message } from './values/message.ts';
import type { Snapshot, SoftState } from './values/state.ts';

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
    // Its clients should look elsewhere, although it cannot replace the leader itself.
    else if (this.#role instanceof Follower) this.#role.leader = noNode;
  }

  campaign(round: Round = this.#node.options.preVote ? 'pre-vote' : 'election'): void {
    const { applier, logger, term } = this.#node;
    if (this.#role instanceof Leader) return;
    if (!this.#isEligible) {
      logger.warn('cannot start an election: this node is not a voter, or is installing a snapshot', { term });
    } else if (applier.hasUnappliedChange()) {
      // It would count the wrong voters.
      logger.warn('cannot start an election until a committed configuration change is applied', { term });
    } else {
      this.#startRound(round);
    }
  }

  forgetLeader(): void {
    const { options, logger } = this.#node;
    if (!(this.#role instanceof Follower)) return;
    if (options.readOnlyOption === 'lease-based')
      logger.error('a follower cannot forget its leader, because lease-based reads depend on its lease');
    else this.#role.leader = noNode;
  }

  applyChange(change: JointConfChange, index: LogIndex): void {
    const { membership, logger } = this.#node;
    membership.apply(change, index);
    logger.info('applied a configuration change', { index, ...membership.active.toConfState() });
    this.#afterLeading(this.leader?.reconfigure(change));
  }

  /** Takes a valid message. Returns the error of a forwarded proposal or read. */
  receive(message: Message): DomainError | undefined {
    const { term } = this.#node;
    if (message.committedEntry !== undefined) this.#learnCommitted(message.committedEntry);
    if (message.term !== noTerm && message.term < term) {
      this.#receiveStale(message);
      return undefined;
    }
    if (message.term > term) {
      if (this.#isBlockedByLease(message)) return undefined;
      if (!namesFutureTerm(message)) this.#follow(message.term);
    }
    return this.#dispatch(message);
  }

  /** A node that hears from its leader helps nobody to depose it, unless that leader has asked for it (dissertation, section 4.2.3). */
  #isBlockedByLease({ type, transfer }: Message): boolean {
    const { options, timer } = this.#node;
    if (!options.checkQuorum || transfer || (type !== 'MsgVote' && type !== 'MsgPreVote')) return false;
    return this.#role instanceof Leader || (this.#role.leader !== noNode && timer.isFresh);
  }

  get #isEligible(): boolean {
    return this.#node.isVoter && this.#node.log.pendingSnapshot === undefined;
  }

  #dispatch(message: Message): DomainError | undefined {
    const role = this.#role;
    switch (message.type) {
      case 'MsgProp':
        return role.requests.propose(message.entries, message.from);
      case 'MsgReadIndex':
        return role.requests.read(message.context, message.from);
      case 'MsgTransferLeader':
        role.requests.transfer(message.from);
        break;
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
      case 'MsgReadIndexResp':
        if (role instanceof Follower) role.completeRead(message);
        break;
      case 'MsgTimeoutNow':
        if (role instanceof Follower) this.campaign('transfer');
        break;
      default:
        this.#receiveLocal(message);
    }
    return undefined;
  }

  #receiveLocal({ type, index, logTerm, snapshot, entries }: Message): void {
    if (type === 'MsgStorageAppendResp') {
      this.#node.log.entriesWritten({ index, term: logTerm });
      this.#snapshotWritten(snapshot);
    }
    if (type === 'MsgStorageApplyResp' && entries.length > 0) this.#applied(lastIndexOf(entries), entries);
    // A host's queue may also pass these in place of a call or a tick.
    if (type === 'MsgHup') this.campaign();
    if (type === 'MsgForgetLeader') this.forgetLeader();
    if (type === 'MsgBeat') this.leader?.sendHeartbeats();
    if (type === 'MsgCheckQuorum') this.#afterLeading(this.leader?.checkQuorum());
  }

  #receiveStale(message: Message): void {
    const { type, from, snapshot } = message;
    const { checkQuorum, preVote } = this.#node.options;
    // These options can keep this node from ever requesting a vote, from which the stale leader would learn the term.
    if ((type === 'MsgApp' || type === 'MsgHeartbeat') && (checkQuorum || preVote))
      this.#node.promise('MsgAppResp', from);
    if (type === 'MsgPreVote') this.#voter.reject(message);
    // A write's entries may have been replaced and restored since, by writes that are still in flight. A snapshot is committed.
    if (type === 'MsgStorageAppendResp') this.#snapshotWritten(snapshot);
  }

  /** What is committed stays so, which makes the message's term irrelevant. See `Voter.reject`. */
  #learnCommitted(entry: EntryId): void {
    const { log, applier } = this.#node;
    if (this.#role instanceof Leader || entry.term === noTerm || !log.has(entry)) return;
    const hasRisen = log.raiseCommit(entry.index);
    if (hasRisen && this.#role instanceof Candidate && applier.hasUnappliedChange()) this.#follow();
  }

  #snapshotWritten(snapshot: Snapshot | undefined): void {
    if (snapshot === undefined) return;
    this.#node.log.snapshotWritten(snapshot.index);
    this.#applied(snapshot.index, []);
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
    if (this.#role instanceof Leader) node.logger.info('no longer the leader', { term: node.term });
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
    node.logger.info('requesting votes', { round, term: node.term });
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

/** A pre-vote and its grant name the term that the candidate would start, which nobody has entered. */
function namesFutureTerm({ type, reject }: Message): boolean {
  return type === 'MsgPreVote' || (type === 'MsgPreVoteResp' && !reject);
}
