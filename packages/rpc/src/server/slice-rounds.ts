/**
 * Shares the flow-control window of an HTTP/2 connection among its streams. While that window is the bottleneck, Node always serves the
 * oldest stream that has data. One subscription with a backlog would then hold up all later calls, down to a write's acknowledgment.
 *
 * So while the window is used up, a stream's next slice waits until Node has sent all that it can, which shows as a window that stays
 * open. Then every waiting stream writes one slice.
 * Source: the default priority of RFC 9218, which is not incremental, and which Node has no way to change.
 */
import type { Http2Session } from 'node:http2';

/** Node has no event for a window that opens. The checks back off from the first delay, and a round starts after the last. */
const checkMs = { first: 1, last: 512 };
const bySession = new WeakMap<Http2Session, SliceRounds>();

export function roundsOf(session: Http2Session | undefined): SliceRounds | undefined {
  return session && bySession.getOrInsertComputed(session, () => new SliceRounds(session));
}

export class SliceRounds {
  readonly #session: Http2Session;
  readonly #waiting: (() => void)[] = [];
  /** The frames that are being written, including those that wait. */
  #frames = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(session: Http2Session) {
    this.#session = session;
  }

  /** Counts a frame until the result is called. */
  join(): () => void {
    this.#frames++;
    return () => {
      this.#frames--;
      if (this.#waiting.length > 0 && this.#isDrained(0)) this.#startRound();
    };
  }

  /** Calls `write` at once or in the next round. */
  schedule(write: () => void): void {
    if (this.#isDrained(1)) {
      this.#startRound();
      write();
      return;
    }
    this.#waiting.push(write);
    if (this.#timer === undefined) this.#checkAfter(checkMs.first);
  }

  /** `own` is 1 if the caller has a frame that is neither waiting nor in Node. */
  #isDrained(own: number): boolean {
    return this.#frames <= this.#waiting.length + own || this.#session.state.remoteWindowSize !== 0;
  }

  #checkAfter(delayMs: number): void {
    const check = (): void =>
      delayMs >= checkMs.last || this.#isDrained(0) ? this.#startRound() : this.#checkAfter(2 * delayMs);
    this.#timer = setTimeout(check, delayMs).unref();
  }

  #startRound(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const write of this.#waiting.splice(0)) write();
  }
}
