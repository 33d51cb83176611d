/**
 * A follower copies the log of its term's leader (dissertation, sections 3.5 and 5.1). It acknowledges only what it knows to match
 * that log, and only once it is durable.
 */
import type { LogIndex } from '@fleetmq/shared';
import type { NodeState } from '../node-state.ts';
import { lowerIndex, type NodeId, noIndex, noNode, noTerm, shift } from '../values/ids.ts';
import type { Message } from '../values/message.ts';
import { isMember, type Snapshot } from '../values/state.ts';

export class Follower {
  readonly name = 'StateFollower';
  /** 0 if no leader is known. */
  leader: NodeId = noNode;
  readonly #node: NodeState;

  constructor(node: NodeState) {
    this.#node = node;
  }

  /** Takes an append, a heartbeat or a snapshot of the current term. */
  follow(message: Message): void {
    this.leader = message.from;
    this.#node.timer.restart();
    if (message.type === 'MsgApp') this.#append(message);
    else if (message.type === 'MsgHeartbeat') this.#heartbeat(message);
    else this.#snapshot(message.snapshot as Snapshot);
  }

  #append(append: Message): void {
    const { log } = this.#node;
    // Such an append may refer to a compacted entry. The leader has all committed ones, so it can continue from the commit index.
    if (append.index < log.commit) this.#acknowledge(log.commit);
    else if (log.has({ index: append.index, term: append.logTerm })) this.#accept(append);
    else this.#reject(append);
  }

  #accept({ index, entries, commit }: Message): void {
    const { log } = this.#node;
    const matched = shift(index, entries.length);
    log.merge(entries);
    // Any entries after the append may be from another leader.
    log.raiseCommit(lowerIndex(commit, matched));
    this.#acknowledge(matched);
  }

  #heartbeat({ commit, readSequence }: Message): void {
    this.#node.log.raiseCommit(commit);
    this.#node.send('MsgHeartbeatResp', this.leader, { readSequence });
  }

  #snapshot(snapshot: Snapshot): void {
    if (snapshot.index > this.#node.log.commit) this.#catchUpTo(snapshot);
    this.#acknowledge(this.#node.log.commit);
  }

  #catchUpTo(snapshot: Snapshot): void {
    const { id, log, membership, logger } = this.#node;
    const fields = { leaderId: this.leader, index: snapshot.index };
    if (!isMember(snapshot.confState, id)) {
      logger.warn('ignored a snapshot whose configuration does not include this node', fields);
    } else if (log.has(snapshot)) {
      // The entries after the snapshot may have been acknowledged, so they must stay.
      log.raiseCommit(snapshot.index);
    } else {
      log.replaceWith(snapshot);
      membership.adopt(snapshot);
      logger.info("replaced the log with the leader's snapshot", fields);
    }
  }

  #acknowledge(index: LogIndex): void {
    this.#node.sendWhenDurable('MsgAppResp', this.leader, { index });
  }

  #reject({ index, logTerm: term }: Message): void {
    const { log } = this.#node;
    const rejectHint = log.lastPossibleMatch({ index: lowerIndex(index, log.lastIndex), term });
    const logTerm = rejectHint === noIndex ? noTerm : (log.termAt(rejectHint) ?? noTerm);
    this.#node.sendWhenDurable('MsgAppResp', this.leader, { index, reject: true, rejectHint, logTerm });
  }
}
