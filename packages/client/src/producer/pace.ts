/**
 * Decides how long the default producer gathers records for a server that has not responded to its last request yet. A
 * server's cost is mostly per batch, and records that are spread over many partitions make tiny batches unless they wait.
 *
 * The wait is the time that recent requests have spent in queues: their round trip minus the shortest one so far. A busy
 * server therefore gets fewer and larger requests, whereas mere distance delays nothing. Source: TCP Vegas.
 */

/** The wait while the server keeps up, and the longest wait. */
export const lingerMinMs = 5;
export const lingerMaxMs = 100;
/** The weight of the newest round trip in the moving average. */
const gain = 1 / 4;

export class Pace {
  #shortestMs = Number.POSITIVE_INFINITY;
  #queueingMs = 0;
  #sentAtMs = Number.NEGATIVE_INFINITY;

  /** Starts from another pace's measurements, because the first round trips to a busy server would pass for its distance. */
  constructor(measured?: Pace) {
    if (measured === undefined) return;
    this.#shortestMs = measured.#shortestMs;
    this.#queueingMs = measured.#queueingMs;
  }

  /** When all open batches are sent even though a request is in flight, on the monotonic clock. */
  get dueAtMs(): number {
    return this.#sentAtMs + Math.max(lingerMinMs, this.#queueingMs);
  }

  onSent(nowMs: number): void {
    this.#sentAtMs = nowMs;
  }

  /** Only requests that were written count, because a refusal may come sooner than any write can. */
  onWritten(roundTripMs: number): void {
    this.#shortestMs = Math.min(this.#shortestMs, roundTripMs);
    this.#queueingMs += gain * (Math.min(lingerMaxMs, roundTripMs - this.#shortestMs) - this.#queueingMs);
  }
}
