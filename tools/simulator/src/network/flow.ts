/**
 * HTTP/2-style flow control for one direction of a simulated stream. At most one window of bytes, plus the rest of the
 * message that fills it, is in flight or buffered at the reader. Everything else waits at the sender.
 */

export interface FlowOptions {
  /** Infinity disables flow control. */
  readonly windowBytes: number;
  /** Sends a message over the link. */
  readonly transmit: (message: Uint8Array) => void;
  /** Tells the sender how many bytes were consumed. */
  readonly returnCredit: (bytes: number) => void;
}

export class Flow {
  readonly #options: FlowOptions;
  readonly #held: Uint8Array[] = [];
  #heldBytes = 0;
  #underWay = 0;
  #taken = 0;
  #end: (() => void) | undefined;
  #wake: (() => void)[] = [];

  constructor(options: FlowOptions) {
    this.#options = options;
  }

  /** The bytes still buffered at the sender. */
  get waitingBytes(): number {
    return this.#heldBytes;
  }

  send(message: Uint8Array): void {
    this.#held.push(message);
    this.#heldBytes += message.length;
    this.#push();
  }

  /** Calls `end` once all buffered messages have been transmitted. */
  finish(end: () => void): void {
    this.#end = end;
    this.#push();
  }

  /** Called when the reader consumes a message. Credit is returned half a window at a time. */
  taken(message: Uint8Array): void {
    const { windowBytes, returnCredit } = this.#options;
    if (windowBytes === Number.POSITIVE_INFINITY) return;
    this.#taken += message.length;
    if (this.#taken < windowBytes / 2) return;
    const bytes = this.#taken;
    this.#taken = 0;
    returnCredit(bytes);
  }

  /** Called when credit reaches the sender. */
  onCredit(bytes: number): void {
    this.#underWay -= bytes;
    this.#push();
  }

  /** Resolves when at most `bytes` are buffered, or the stream has ended. */
  async drained(bytes: number): Promise<void> {
    while (this.#heldBytes > bytes) await new Promise<void>((resolve) => this.#wake.push(resolve));
  }

  /** Discards everything that has not been transmitted. */
  drop(): void {
    this.#held.length = 0;
    this.#heldBytes = 0;
    this.#end = undefined;
    this.#wakeAll();
  }

  #push(): void {
    const { windowBytes, transmit } = this.#options;
    for (let first = this.#held[0]; first !== undefined; first = this.#held[0]) {
      if (this.#underWay >= windowBytes) return;
      this.#held.shift();
      this.#heldBytes -= first.length;
      if (windowBytes !== Number.POSITIVE_INFINITY) this.#underWay += first.length;
      transmit(first);
    }
    const end = this.#end;
    this.#end = undefined;
    end?.();
    this.#wakeAll();
  }

  #wakeAll(): void {
    const waiting = this.#wake;
    this.#wake = [];
    for (const wake of waiting) wake();
  }
}
