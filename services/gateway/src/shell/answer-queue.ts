/**
 * Makes the responses of subscriptions wait for memory, in order. One large record for thousands of subscribers exceeds any
 * limit, but their responses are views of one buffer until they are sent. So a buffer counts once here, however many wait with it.
 */

import { messageLength, type RawMessage } from '@fleetmq/rpc';
import { piecesOf } from '@fleetmq/rpc/internal';
import type { AnswerMemory, HeldAnswer, Timer, Timers } from '@fleetmq/shared';

interface Waiter {
  readonly bytes: number;
  readonly holder: object;
  readonly signal: AbortSignal;
  readonly resolve: (held: HeldAnswer | undefined) => void;
}

const waitingShare = 1 / 4;
const pollMs = 5;
const bytesPerPoll = 8 * 1024 * 1024;

export class AnswerQueue {
  readonly #memory: AnswerMemory;
  readonly #timers: Timers;
  readonly #waiters = new Set<Waiter>();
  readonly #references = new Map<ArrayBufferLike, number>();
  #bytes = 0;
  #timer: Timer | undefined;

  constructor(memory: AnswerMemory, timers: Timers) {
    this.#memory = memory;
    this.#timers = timers;
  }

  /** Resolves with undefined if the queue is full or the signal has aborted. */
  async wait(answer: RawMessage, holder: object, signal: AbortSignal): Promise<HeldAnswer | undefined> {
    const buffers = new Set(piecesOf(answer).map(({ buffer }) => buffer));
    for (const buffer of buffers) this.#reference(buffer, 1);
    try {
      if (this.#bytes > this.#memory.bytesMax * waitingShare) return undefined;
      this.#timer ??= this.#timers.after(pollMs, () => this.#poll());
      return await new Promise((resolve) =>
        this.#waiters.add({ bytes: messageLength(answer), holder, signal, resolve }),
      );
    } finally {
      for (const buffer of buffers) this.#reference(buffer, -1);
    }
  }

  #reference(buffer: ArrayBufferLike, change: 1 | -1): void {
    const before = this.#references.get(buffer) ?? 0;
    const after = before + change;
    if (before === 0 || after === 0) this.#bytes += change * buffer.byteLength;
    if (after === 0) this.#references.delete(buffer);
    else this.#references.set(buffer, after);
  }

  #poll(): void {
    let leftBytes = bytesPerPoll;
    for (const waiter of this.#waiters) {
      const { bytes, holder, signal, resolve } = waiter;
      this.#memory.roomFor(holder);
      const held = signal.aborted ? undefined : this.#memory.hold(bytes, holder);
      // A response that is too large for a half-empty memory might never fit.
      if (held === undefined && !signal.aborted && this.#memory.bytes > this.#memory.bytesMax / 2) break;
      this.#waiters.delete(waiter);
      resolve(held);
      leftBytes -= bytes;
      if (leftBytes <= 0) break;
    }
    this.#timer = this.#waiters.size === 0 ? undefined : this.#timers.after(pollMs, () => this.#poll());
  }
}
