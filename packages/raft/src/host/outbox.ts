/**
 * What a node has to say, until the next Ready takes it. A *held* message promises something about the sender's term, vote or log,
 * so the host delivers it only when everything that the node has accepted so far is durable. The others leave at once.
 */
import { assert } from '@fleetmq/shared';
import type { Message } from '../values/message.ts';
import type { ReadState } from '../values/state.ts';

export interface Outgoing {
  readonly immediate: readonly Message[];
  readonly held: readonly Message[];
  readonly readStates: readonly ReadState[];
}

export class Outbox {
  #immediate: Message[] = [];
  #held: Message[] = [];
  #readStates: ReadState[] = [];

  get isEmpty(): boolean {
    return this.#immediate.length + this.#held.length + this.#readStates.length === 0;
  }

  get readStateCount(): number {
    return this.#readStates.length;
  }

  send(message: Message): void {
    this.#immediate.push(message);
  }

  hold(message: Message): void {
    assert(message.term > 0, 'a promise belongs to a term');
    this.#held.push(message);
  }

  completeRead(state: ReadState): void {
    this.#readStates.push(state);
  }

  take(): Outgoing {
    const outgoing = { immediate: this.#immediate, held: this.#held, readStates: this.#readStates };
    this.#immediate = [];
    this.#held = [];
    this.#readStates = [];
    return outgoing;
  }
}
