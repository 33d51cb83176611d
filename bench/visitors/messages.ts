/** The messages that every server delivers. Each names its room, its number in that room and its time of sending. */
import assert from 'node:assert/strict';

/** A visitor that enters a room first gets this many of its newest messages. */
export const recentCount = 20;

/** This clock is the same in all processes of a machine. */
function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

export function createMessage(room: string, number: number, bytes: number): string {
  return `${room} ${number} ${nowMs().toFixed(2)} `.padEnd(bytes, 'some words ');
}

/** Checks the messages of one visitor. */
export class Inbox {
  readonly #room: string;
  #next: number;

  constructor(room: string, first: number) {
    this.#room = room;
    this.#next = first;
  }

  /** Returns the message's delay in ms. Throws if it belongs to another room, is a duplicate, or follows a gap. */
  accept(message: string): number {
    const [room, number, sentAtMs] = message.split(' ', 3);
    assert.equal(`${room} ${number}`, `${this.#room} ${this.#next}`);
    this.#next++;
    return nowMs() - Number(sentAtMs);
  }
}
