/**
 * Decides how long the default producer gathers records for a server that has not responded to its last request yet. A
 * server's cost is mostly per batch, and records that are spread over many partitions make tiny batches unless they wait.
 *
 * The wait is the time that recent requests have spent in queues: their round trip minus the shortest one so far. A busy
 * server therefore gets fewer and larger requests, whereas mere distance delays nothing. Source: TCP Vegas.
 *
 * Batches leave in rounds, so that they share requests. A request between two rounds must never postpone the next one.
 */

/** The wait while the server keeps up, and the longest wait. */
export const lingerMinMs = 5;
export const lingerMaxMs = 100;
/** A producer of fewer than 500 batches a second is not what keeps a server busy, so it has no reason to wait longer. */
const lingerPerBatchMs = 2;
/** That limit is lifted while a recent request had this many batches, or a heavy producer's retries would shorten its wait. */
const heavyBatches = 16;
const peakDecay = 0.99;
/** The weight of the newest round trip in the moving average. */
const gain = 1 / 4;

export class Pace {
  #shortestMs = Number.POSITIVE_INFINITY;
  #queueingMs = 0;
  #peakBatches = 0;
  #roundAtMs = Number.NEGATIVE_INFINITY;

  /** Starts from another pace's measurements, because the first round trips to a busy server would pass for its distance. */
  constructor(measured?: Pace) {
    if (measured === undefined) return;
    this.#shortestMs = measured.#shortestMs;
    this.#queueingMs = measured.#queueingMs;
    this.#peakBatches = measured.#peakBatches;
  }

  /** Returns when a batch is sent even though a request is in flight. Times are on the monotonic clock. */
  dueAtMs(openedAtMs: number): number {
    return openedAtMs < this.#roundAtMs ? this.#roundAtMs : this.#roundAtMs + Math.max(lingerMinMs, this.#queueingMs);
  }

  onSent(nowMs: number, wasIdle: boolean): void {
    if (wasIdle || this.dueAtMs(nowMs) <= nowMs) this.#roundAtMs = nowMs;
  }

  /** Only requests that were written count, because a refusal may come sooner than any write can. */
  onWritten(roundTripMs: number, batches: number): void {
    this.#shortestMs = Math.min(this.#shortestMs, roundTripMs);
    this.#peakBatches = Math.max(batches, this.#peakBatches * peakDecay);
    const limitMs = this.#peakBatches >= heavyBatches ? lingerMaxMs : batches * lingerPerBatchMs;
    const queueingMs = Math.min(roundTripMs - this.#shortestMs, limitMs);
    this.#queueingMs += gain * (queueingMs - this.#queueingMs);
  }
}
