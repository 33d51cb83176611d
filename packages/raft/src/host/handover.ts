/**
 * Collects a node's outstanding work into a Ready, each piece once. Some messages are due only when that work is done. With asynchronous
 * storage, they travel with the work, and the host delivers them. With synchronous storage, those for the node itself wait here for `advance()`.
 */
import { assert } from '@fleetmq/shared';
import type { NodeState } from '../node-state.ts';
import type { Protocol } from '../protocol.ts';
import { appendThread, applyThread } from '../values/ids.ts';
import { createMessage, type Message } from '../values/message.ts';
import { type HardState, isEqualHardState, type SoftState } from '../values/state.ts';
import type { Ready } from './ready.ts';

type Work = Omit<Ready, 'messages'>;

/** The messages to deliver when the Ready's writes are durable, and when its entries are applied. */
interface Completions {
  readonly written: readonly Message[];
  readonly applied: readonly Message[];
}

export class Handover {
  readonly #node: NodeState;
  readonly #protocol: Protocol;
  #reportedSoft: SoftState;
  #reportedHard: HardState;
  #untilAdvance: readonly Message[] = [];

  constructor(node: NodeState, protocol: Protocol) {
    this.#node = node;
    this.#protocol = protocol;
    this.#reportedSoft = protocol.softState;
    this.#reportedHard = node.hardState;
  }

  get hasWork(): boolean {
    const { outbox, log, applier } = this.#node;
    return !outbox.isEmpty || log.hasUnwritten || applier.hasBatch || this.#isSoftChanged || this.#isHardChanged;
  }

  take(): Ready {
    assert(this.#untilAdvance.length === 0, 'the host must call advance() before it takes the next Ready');
    const { outbox, log, applier, options } = this.#node;
    const { immediate, held, readStates } = outbox.take();
    const { entries, snapshot } = log.takeUnwritten();
    const { term, vote } = this.#reportedHard;
    const work: Work = {
      softState: this.#isSoftChanged ? this.#protocol.softState : undefined,
      hardState: this.#isHardChanged ? this.#node.hardState : undefined,
      readStates,
      entries,
      snapshot,
      committedEntries: applier.takeBatch(),
      mustSync: entries.length > 0 || term !== this.#node.term || vote !== this.#node.vote,
    };
    this.#reportedSoft = work.softState ?? this.#reportedSoft;
    this.#reportedHard = work.hardState ?? this.#reportedHard;
    const completions = this.#completionsOf(work, held);
    const later = options.asyncStorageWrites ? this.#storageRequests(work, completions) : this.#keepOwn(completions);
    return { ...work, messages: [...immediate, ...later] };
  }

  advance(): void {
    assert(!this.#node.options.asyncStorageWrites, 'only a synchronous host has anything to advance');
    const messages = this.#untilAdvance;
    this.#untilAdvance = [];
    for (const message of messages) this.#protocol.receive(message);
  }

  get #isSoftChanged(): boolean {
    const { leader, name } = this.#protocol.role;
    return leader !== this.#reportedSoft.lead || name !== this.#reportedSoft.role;
  }

  get #isHardChanged(): boolean {
    return !isEqualHardState(this.#node.hardState, this.#reportedHard);
  }

  /** Each completion names the end of the whole log, so it also covers any earlier write whose completion was ignored after a change of term. */
  #completionsOf({ snapshot, committedEntries: entries }: Work, held: readonly Message[]): Completions {
    const { id: to, term, log } = this.#node;
    const last = log.stableIndex < log.lastIndex ? log.last : undefined;
    const written = [...held];
    if (last !== undefined || snapshot !== undefined) {
      const position = last && { index: last.index, logTerm: last.term };
      written.push(createMessage('MsgStorageAppendResp', { to, from: appendThread, term, snapshot, ...position }));
    }
    const applied =
      entries.length > 0 ? [createMessage('MsgStorageApplyResp', { to, from: applyThread, entries })] : [];
    return { written, applied };
  }

  #storageRequests(work: Work, { written, applied }: Completions): Message[] {
    const { entries, snapshot, hardState, committedEntries } = work;
    const from = this.#node.id;
    const requests: Message[] = [];
    const hasPromise = written.some((message) => message.from === from);
    if (hasPromise || entries.length > 0 || snapshot !== undefined || hardState !== undefined) {
      const fields = { to: appendThread, from, ...hardState, entries, snapshot, responses: written };
      requests.push(createMessage('MsgStorageAppend', fields));
    }
    if (applied.length > 0) {
      const fields = { to: applyThread, from, entries: committedEntries, responses: applied };
      requests.push(createMessage('MsgStorageApply', fields));
    }
    return requests;
  }

  /** Returns the messages to other nodes, which a synchronous host sends after it has written the Ready. */
  #keepOwn({ written, applied }: Completions): Message[] {
    const isOwn = ({ to }: Message): boolean => to === this.#node.id;
    this.#untilAdvance = [...written.filter(isOwn), ...applied];
    return written.filter((message) => !isOwn(message));
  }
}
