/**
 * Holds back an outgoing message until its term is durable, so that no message reveals a term that a crash could undo
 * (P24). All other messages are sent immediately.
 */
import type { Message } from '@fleetmq/raft';
import type { Term } from '@fleetmq/shared';

export class TermGate {
  readonly #send: (message: Message) => void;
  #durableTerm: Term;
  /** Messages whose term is not durable yet. */
  #held: Message[] = [];

  constructor(durableTerm: Term, send: (message: Message) => void) {
    this.#durableTerm = durableTerm;
    this.#send = send;
  }

  /** The newest term that survives a crash. */
  get durableTerm(): Term {
    return this.#durableTerm;
  }

  /** Sends the message, or holds it. Pre-votes are never held: they name a future term and promise nothing. */
  pass(message: Message): void {
    const isPreVote = message.type === 'MsgPreVote' || message.type === 'MsgPreVoteResp';
    if (message.term > this.#durableTerm && !isPreVote) this.#held.push(message);
    else this.#send(message);
  }

  /** Records that a term is durable. Messages held for it are not sent until `release`. */
  raise(term: Term): void {
    if (term > this.#durableTerm) this.#durableTerm = term;
  }

  /** Sends the held messages, except those whose term is still not durable. */
  release(): void {
    const held = this.#held;
    this.#held = [];
    for (const message of held) this.pass(message);
  }
}
