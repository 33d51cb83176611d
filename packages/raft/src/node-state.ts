/** The state that a node has in every role. Its term never decreases, and it votes for at most one candidate in each. */
import { assert, DomainError, type LogIndex, type Term } from '@fleetmq/shared';
import { Outbox } from './host/outbox.ts';
import { Applier } from './log/applier.ts';
import { Log } from './log/log.ts';
import type { RaftLogger } from './logger.ts';
import { Configuration, contradictionIn } from './membership/configuration.ts';
import { Membership } from './membership/membership.ts';
import type { RaftConfig } from './options.ts';
import { ElectionTimer } from './roles/election-timer.ts';
import { higherIndex, type NodeId, noNode } from './values/ids.ts';
import { createMessage, type Message, type MessageFields, type MessageType } from './values/message.ts';
import type { HardState } from './values/state.ts';

export class NodeState {
  readonly id: NodeId;
  readonly options: RaftConfig;
  readonly logger: RaftLogger;
  readonly log: Log;
  readonly applier: Applier;
  readonly membership: Membership;
  /** Followers and candidates share it, because a pre-vote must not disturb it. */
  readonly timer: ElectionTimer;
  readonly outbox: Outbox = new Outbox();
  #term: Term;
  #vote: NodeId;

  /** Throws INVALID_REQUEST if the stored configuration is invalid. */
  constructor(options: RaftConfig) {
    const { hardState, confState } = options.storage.initialState();
    const contradiction = contradictionIn(confState);
    if (contradiction !== undefined)
      throw new DomainError('INVALID_REQUEST', `the stored configuration is invalid: ${contradiction}`);
    this.id = options.id;
    this.options = options;
    this.logger = options.logger;
    this.#term = hardState.term;
    this.#vote = hardState.vote;
    this.log = new Log(options.storage);

    const { compactedIndex } = this.log;
    const applied = (options.applied || compactedIndex) as LogIndex;
    assert(
      applied >= compactedIndex,
      `the log is compacted up to index ${compactedIndex}, but only ${applied} is applied`,
    );
    // What was applied was committed, even if that fact did not reach the disk.
    this.log.raiseCommit(higherIndex(hardState.commit, applied));
    this.applier = new Applier(this.log, applied, options);
    this.membership = new Membership(Configuration.of(confState), applied);
    this.timer = new ElectionTimer(options);
  }

  get term(): Term {
    return this.#term;
  }

  get vote(): NodeId {
    return this.#vote;
  }

  get hardState(): HardState {
    return { term: this.#term, vote: this.#vote, commit: this.log.commit };
  }

  get configuration(): Configuration {
    return this.membership.active;
  }

  get isVoter(): boolean {
    return this.configuration.isVoter(this.id);
  }

  enterTerm(term: Term): void {
    assert(term > this.#term, 'a term is entered once, and after all earlier ones');
    this.#term = term;
    this.#vote = noNode;
  }

  voteFor(id: NodeId): void {
    assert(this.#vote === noNode || this.#vote === id, 'a node has one vote in each term');
    this.#vote = id;
  }

  /** Sends a message that promises nothing. By default, it is from this node and has its term. */
  send(type: MessageType, to: NodeId, fields?: MessageFields): void {
    assert(to !== this.id, 'a message from a node to itself must wait until it is durable');
    this.outbox.send(this.#message(type, to, fields));
  }

  /** Like `send`, but the message waits until the node's term, vote and log are durable. */
  sendWhenDurable(type: MessageType, to: NodeId, fields?: MessageFields): void {
    this.outbox.hold(this.#message(type, to, fields));
  }

  #message(type: MessageType, to: NodeId, fields?: MessageFields): Message {
    return createMessage(type, { to, from: this.id, term: this.#term, ...fields });
  }
}
