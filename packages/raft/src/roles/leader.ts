/**
 * A leader appends to its log, and decides what is committed (dissertation, sections 3.5 and 3.6.2). It only commits an entry of its
 * own term by counting, because a later leader could still replace an older one. Its own log counts only once it is durable.
 *
 * All of its state belongs to one term, and is dropped with it.
 */
import { assert, DomainError, isDomainError, type LogIndex } from '@fleetmq/shared';
import type { ConfChange } from '../membership/conf-change.ts';
import type { NodeState } from '../node-state.ts';
import { type Entry, emptyBytes } from '../values/entry.ts';
import { type NodeId, noNode, noTerm } from '../values/ids.ts';
import type { Message } from '../values/message.ts';
import { Searching } from './flows.ts';
import { LeaderReads } from './leader-reads.ts';
import type { MemberProgress } from './member-progress.ts';
import { type Proposal, ProposalGate } from './proposal-gate.ts';
import { Replicator } from './replicator.ts';

/** Whether the node still leads after an event. */
export type Tenure = 'continues' | 'ends';

export class Leader {
  readonly name = 'StateLeader';
  readonly leader: NodeId;
  readonly replicator: Replicator;
  readonly #node: NodeState;
  readonly #gate: ProposalGate;
  readonly #reads: LeaderReads;
  /** The number of ticks since the election. */
  #ticks = 0;
  #transfer: { readonly target: NodeId; readonly untilTick: number } | undefined;

  constructor(node: NodeState) {
    this.leader = node.id;
    this.replicator = new Replicator(node);
    this.#node = node;
    this.#gate = new ProposalGate(node);
    this.#reads = new LeaderReads(node, this.replicator);
  }

  /** Appends an empty entry, with which the inherited entries can be committed. */
  beginTerm(): void {
    const refusal = this.#append(emptyBytes);
    assert(refusal === undefined, 'every term begins with an entry of its own');
  }

  get transferTarget(): NodeId {
    return this.#transfer?.target ?? noNode;
  }

  tick(): Tenure {
    this.#ticks++;
    if (this.#ticks === this.#transfer?.untilTick) this.#abandonTransfer('it took longer than an election timeout');
    const isCheckDue = this.#ticks % this.#node.options.electionTicks === 0;
    if (isCheckDue && this.checkQuorum() === 'ends') return 'ends';
    this.replicator.sendHeartbeats(this.#reads.sequence);
    return 'continues';
  }

  /** A leader that has lost its quorum steps down, so that its clients look for another (dissertation, section 6.2). */
  checkQuorum(): Tenure {
    const { configuration, term, logger } = this.#node;
    const { others } = this.replicator;
    const hasQuorum = configuration.reachedByQuorum((id) => Number(this.replicator.progressOf(id)?.isActive ?? 0)) > 0;
    if (!hasQuorum) {
      const silentIds = others.filter(({ isActive }) => !isActive).map(({ id }) => id);
      logger.warn('the leader steps down, because no majority has responded for an election timeout', {
        term,
        silentIds,
      });
    }
    for (const member of others) member.isActive = false;
    return hasQuorum ? 'continues' : 'ends';
  }

  propose(proposal: Proposal): DomainError | undefined {
    // A transfer needs a log that stops growing.
    if (this.#transfer !== undefined)
      return new DomainError('PROPOSAL_DROPPED', `the leadership is being transferred to node ${this.transferTarget}`);
    return this.#append(proposal);
  }

  read(context: Uint8Array): DomainError | undefined {
    return this.#reads.add(context);
  }

  /** The leader brings the target up to date, and then tells it to start an election (dissertation, section 3.10). */
  transfer(target: NodeId): void {
    const { id, configuration, options, logger } = this.#node;
    if (!configuration.isVoter(target) || target === this.transferTarget) return;
    this.#abandonTransfer('another target was requested');
    if (target === id) return;
    this.#transfer = { target, untilTick: this.#ticks + options.electionTicks };
    logger.info('transferring the leadership', { targetId: target });
    const member = this.replicator.progressOf(target) as MemberProgress;
    if (this.hasWholeLog(member)) this.#node.send('MsgTimeoutNow', target);
    else this.replicator.contact([member]);
  }

  hasWholeLog({ match }: MemberProgress): boolean {
    return match === this.#node.log.lastIndex;
  }

  /** Takes a response to an append or a heartbeat. */
  receive(response: Message): void {
    const member = this.replicator.progressOf(response.from);
    if (member === undefined) return;
    member.isActive = true;
    if (response.type === 'MsgHeartbeatResp') this.#heartbeatAnswered(member, response.readSequence);
    else if (response.reject) this.#rejected(member, response);
    else if (member.acknowledged(response.index, this.#node.log.compactedIndex)) this.#progressed(member);
  }

  /** Call this when the change has been applied. */
  reconfigure(change: ConfChange): Tenure {
    const { configuration, isVoter } = this.#node;
    this.replicator.reconfigure(change);
    if (!isVoter) return 'ends';
    // A smaller quorum may already have agreed, and a new member needs its first probe.
    if (!this.#commit()) for (const member of this.replicator.others) this.replicator.supply(member, 1);
    this.#reads.completeConfirmed();
    if (!configuration.isVoter(this.transferTarget)) this.#abandonTransfer('its target is no longer a voter');
    return 'continues';
  }

  /** Call this when the host has applied these entries, or a snapshot. */
  applied(entries: readonly Entry[]): void {
    this.#gate.applied(entries);
  }

  /** Returns the highest index that a quorum has stored. */
  quorumIndex(): LogIndex {
    return this.#node.configuration.reachedByQuorum((id) => this.replicator.progressOf(id)?.match) as LogIndex;
  }

  isOfOwnTerm(index: LogIndex): boolean {
    return this.#node.log.has({ index, term: this.#node.term });
  }

  #append(proposal: Proposal): DomainError | undefined {
    const { id, log } = this.#node;
    const entry = this.#gate.admit(proposal);
    if (isDomainError(entry)) return entry;
    log.merge([entry]);
    // The followers write in parallel with the leader (dissertation, section 10.2.1).
    this.#node.sendWhenDurable('MsgAppResp', id, { index: log.lastIndex });
    this.replicator.contact();
    return undefined;
  }

  /** Returns whether the commit index has risen, in which case it is announced. */
  #commit(): boolean {
    const index = this.quorumIndex();
    if (!this.isOfOwnTerm(index) || !this.#node.log.raiseCommit(index)) return false;
    this.#reads.startEarlyReads();
    this.replicator.contact();
    return true;
  }

  #progressed(member: MemberProgress): void {
    const { id, log } = this.#node;
    const isAnnounced = this.#commit();
    if (member.id === id) return;
    const usableCommit = Math.min(log.commit, member.flow.position);
    if (!isAnnounced && member.announcedCommit < usableCommit) this.replicator.contact([member]);
    this.replicator.supply(member);
    if (member.id === this.transferTarget && this.hasWholeLog(member)) this.#node.send('MsgTimeoutNow', member.id);
  }

  /** The leader's own terms narrow the hint further, so a diverging tail costs about one round trip for each term in it. */
  #rejected(member: MemberProgress, { index, rejectHint, logTerm }: Message): void {
    const hint = { index: rejectHint, term: logTerm };
    const possibleMatch = logTerm === noTerm ? rejectHint : this.#node.log.lastPossibleMatch(hint);
    if (member.rejected(index, possibleMatch)) this.replicator.contact([member]);
  }

  #heartbeatAnswered(member: MemberProgress, readSequence: number): void {
    member.heartbeatAnswered();
    // Only the response to an append ends a search, even if the member has everything.
    const needsAppend = member.flow instanceof Searching || member.match < this.#node.log.lastIndex;
    if (needsAppend) this.replicator.contact([member]);
    this.#reads.confirm(member.id, readSequence);
  }

  #abandonTransfer(reason: string): void {
    if (this.#transfer === undefined) return;
    this.#node.logger.info('abandoned a transfer of the leadership', { targetId: this.#transfer.target, reason });
    this.#transfer = undefined;
  }
}
