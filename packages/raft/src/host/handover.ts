/**
 * Collects a node's outstanding work into a Ready, each piece once. Writes and entries to apply are messages to the host's two queues.
 * The messages that are due only when such work is done travel with it, and the host delivers them.
 */
import type { NodeState } from '../node-state.ts';
import type { Protocol } from '../protocol.ts';
import { appendThread, applyThread } from '../values/ids.ts';
import { createMessage, type Message } from '../values/message.ts';
import { type HardState, isEqualHardState, type SoftState } from '../values/state.ts';
import type { Ready } from './ready.ts';

export class Handover {
  readonly #node: NodeState;
  readonly #protocol: Protocol;
  #reportedSoft: SoftState;
  #reportedHard: HardState;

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
    const { immediate, held, readStates } = this.#node.outbox.take();
    const softState = this.#isSoftChanged ? this.#protocol.softState : undefined;
    const hardState = this.#isHardChanged ? this.#node.hardState : undefined;
    this.#reportedSoft = softState ?? this.#reportedSoft;
    this.#reportedHard = hardState ?? this.#reportedHard;
    const requests = [this.#takeWrite(hardState, held), this.#takeBatch()].filter((request) => request !== undefined);
    return { softState, hardState, readStates, messages: [...immediate, ...requests] };
  }

  get #isSoftChanged(): boolean {
    const { leader, name } = this.#protocol.role;
    return leader !== this.#reportedSoft.lead || name !== this.#reportedSoft.role;
  }

  get #isHardChanged(): boolean {
    return !isEqualHardState(this.#node.hardState, this.#reportedHard);
  }

  /** A held message needs a write even if that is empty, because it must wait for the earlier ones. */
  #takeWrite(hardState: HardState | undefined, held: readonly Message[]): Message | undefined {
    const { id, term, log } = this.#node;
    if (held.length === 0 && hardState === undefined && !log.hasUnwritten) return undefined;
    const { entries, snapshot } = log.takeUnwritten();
    const responses = [...held];
    // The completion names the end of the whole log, so it also covers any earlier write whose completion was ignored after a change of term.
    const last = log.stableIndex < log.lastIndex ? log.last : undefined;
    if (last !== undefined || snapshot !== undefined) {
      const position = last && { index: last.index, logTerm: last.term };
      const completion = { to: id, from: appendThread, term, snapshot, ...position };
      responses.push(createMessage('MsgStorageAppendResp', completion));
    }
    const write = { to: appendThread, from: id, ...hardState, entries, snapshot, responses };
    return createMessage('MsgStorageAppend', write);
  }

  #takeBatch(): Message | undefined {
    const { id, applier } = this.#node;
    const entries = applier.takeBatch();
    if (entries.length === 0) return undefined;
    const responses = [createMessage('MsgStorageApplyResp', { to: id, from: applyThread, entries })];
    return createMessage('MsgStorageApply', { to: applyThread, from: id, entries, responses });
  }
}
