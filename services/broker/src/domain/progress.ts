/**
 * Tracks the leader's replication progress for one follower of one partition. As in etcd's raft (tracker/progress.go),
 * there are two states. In `probe`, the leader sends one empty message at a time to find where the logs diverge. In
 * `replicate`, it pipelines batches up to a window.
 *
 * A divergence response gives the follower's largest epoch that is not above the probed one, and that epoch's end
 * offset. The leader continues from that offset or from the end of the same epoch in its own log, whichever is lower
 * (KIP-101, KIP-279). Each round reaches a lower epoch, so the search terminates. If the result is before the leader's
 * log start, the follower is reset.
 *
 * Invariants: `nextOffset` is within the leader's log; `inFlightBytes` is the total size of the unacknowledged
 * messages; a response to a message sent before the last realignment is ignored.
 */
import { Ring } from '@fleetmq/shared';

export interface ProgressLimits {
  /** The maximum unacknowledged batch bytes for one follower of one partition. Default 4 MiB. */
  readonly windowBytes: number;
  /** The maximum number of unacknowledged messages. Default 64. */
  readonly windowMessages: number;
}

const defaultProgressLimits: ProgressLimits = { windowBytes: 4 * 1024 * 1024, windowMessages: 64 };

/** The part of the leader's log that the search for the divergence point needs. */
export interface LeaderLog {
  readonly startOffset: number;
  /** The offset up to which records may be sent. */
  readonly sendableEnd: number;
  /** Returns the epoch of the batch that contains `offset`, or 0 if the offset is outside the log. */
  epochAt(offset: number): number;
  endOffsetForEpoch(epoch: number): { readonly epoch: number; readonly endOffset: number };
}

/** The offsets that every message carries in addition to its batches. */
export interface Watermarks {
  readonly highWatermark: number;
  /** The leader's log start offset. */
  readonly startOffset: number;
}

interface InFlight {
  readonly correlationId: number;
  readonly bytes: number;
  readonly endOffset: number;
  readonly startOffset: number;
}

export type ProgressState = 'probe' | 'replicate';

export class Progress {
  readonly #limits: ProgressLimits;
  readonly #inFlight: Ring<InFlight>;
  #inFlightBytes = 0;
  #state: ProgressState = 'probe';
  #nextOffset: number;
  /** The epoch of the last batch sent, which precedes `nextOffset`. It is 0 if none was sent since the realignment. */
  #sentEpoch = 0;
  /** Responses to messages with a lower correlation ID are ignored. */
  #firstCorrelationId = 0;
  #reset = false;
  /** The high watermark and the log start offset in the last message sent. */
  #sentHighWatermark = -1;
  #sentStartOffset = 0;
  /** The log start offset in the last message that got a response. */
  #answeredStartOffset = 0;
  #answeredBytes = 0;
  #pausedUntilMs = 0;
  #failures = 0;

  constructor(nextOffset: number, limits: ProgressLimits = defaultProgressLimits) {
    this.#nextOffset = nextOffset;
    this.#limits = limits;
    this.#inFlight = new Ring(limits.windowMessages);
  }

  get state(): ProgressState {
    return this.#state;
  }

  get nextOffset(): number {
    return this.#nextOffset;
  }

  get inFlightBytes(): number {
    return this.#inFlightBytes;
  }

  /** Whether the next message must tell the follower to restart its log at the leader's first remaining batch. */
  get needsReset(): boolean {
    return this.#reset;
  }

  /**
   * Returns the epoch of the batch before `nextOffset`, or 0 if it is unknown. If retention has deleted that batch,
   * this is the epoch that it had when it was sent.
   */
  previousEpoch(log: LeaderLog): number {
    return this.#nextOffset > log.startOffset ? log.epochAt(this.#nextOffset - 1) : this.#sentEpoch;
  }

  /**
   * The batch bytes that the next message may carry, which is 0 for a probe or when the window is full. A reset does
   * carry the first batches, so that a follower that has them can tell that it needs no reset.
   */
  get roomBytes(): number {
    if (this.#state === 'probe' && !this.#reset) return 0;
    return Math.max(0, this.#limits.windowBytes - this.#inFlightBytes);
  }

  /** Whether a message may be sent at all. */
  maySend(nowMs: number): boolean {
    if (nowMs < this.#pausedUntilMs) return false;
    const { size } = this.#inFlight;
    return this.#state === 'probe' ? size === 0 : size < this.#limits.windowMessages;
  }

  /**
   * Whether there is anything to send: a probe, batches, or a high watermark or log start offset that the follower does
   * not know yet.
   */
  wantsToSend(leader: Watermarks & { readonly sendableEnd: number }): boolean {
    if (this.#state === 'probe') return true;
    if (this.#nextOffset < leader.sendableEnd && this.roomBytes > 0) return true;
    return leader.highWatermark > this.#sentHighWatermark || leader.startOffset > this.#sentStartOffset;
  }

  /** Records a sent message. `endOffset` is the offset after its last batch, or `nextOffset` if it had no batches. */
  onSent(sent: InFlight & Watermarks & { readonly lastEpoch: number }): void {
    const { correlationId, bytes, endOffset, startOffset } = sent;
    this.#inFlight.push({ correlationId, bytes, endOffset, startOffset });
    this.#inFlightBytes += bytes;
    this.#nextOffset = endOffset;
    if (bytes > 0) this.#sentEpoch = sent.lastEpoch;
    this.#sentHighWatermark = sent.highWatermark;
    this.#sentStartOffset = startOffset;
  }

  /**
   * Records that the follower's log matches the leader's up to the end of this message. Returns false if the response
   * is not expected.
   */
  onMatch(correlationId: number): boolean {
    if (!this.#answered(correlationId)) return false;
    this.#state = 'replicate';
    this.#reset = false;
    this.#failures = 0;
    return true;
  }

  /**
   * Handles a message that did not match the follower's log by moving to the next offset to probe. Returns false if the
   * response is not expected. A probe that leads back to its own offset (the follower's log starts past the leader's
   * end) is not retried before `retryAtMs`.
   */
  onDiverged(
    correlationId: number,
    follower: { readonly epoch: number; readonly endOffset: number },
    log: LeaderLog,
    retryAtMs: number,
  ): boolean {
    const probed = this.#state === 'probe' ? this.#nextOffset : undefined;
    if (!this.#answered(correlationId)) return false;
    const place = commonEnd(follower, log);
    this.#realign(correlationId, Math.max(place, log.startOffset), place < log.startOffset);
    if (this.#nextOffset === probed && !this.#reset) {
      this.#pausedUntilMs = retryAtMs;
      this.#failures++;
    }
    return true;
  }

  /** Handles a follower that rejected the message or is not ready. Probes at `place` again, not before `retryAtMs`. */
  onRefused(correlationId: number, place: number, retryAtMs: number): boolean {
    if (!this.#answered(correlationId)) return false;
    this.#realign(correlationId, place, this.#reset);
    this.#pausedUntilMs = retryAtMs;
    this.#failures++;
    return true;
  }

  /**
   * Handles a failure of the follower's log. Probes at `place`, not before `retryAtMs`, and ignores responses to
   * earlier messages.
   */
  onFailed(place: number, nextCorrelationId: number, retryAtMs: number): void {
    this.#realign(nextCorrelationId - 1, place, false);
    this.#pausedUntilMs = retryAtMs;
    this.#failures++;
  }

  /** Sends nothing before `untilMs`. */
  pause(untilMs: number): void {
    this.#pausedUntilMs = untilMs;
  }

  /** Nothing is sent before this monotonic time. */
  get pausedUntilMs(): number {
    return this.#pausedUntilMs;
  }

  /**
   * The log start offset in the last message that got a response. A follower whose log matches up to that offset has
   * moved its own log start there too.
   */
  get answeredStartOffset(): number {
    return this.#answeredStartOffset;
  }

  /** The total batch bytes of all messages that got a response. */
  get answeredBytes(): number {
    return this.#answeredBytes;
  }

  /** The number of consecutive failed attempts. */
  get failures(): number {
    return this.#failures;
  }

  /** Handles a lost stream. Messages in flight may or may not have arrived. `place` is the first offset to probe. */
  onDisconnected(place: number, nextCorrelationId: number): void {
    this.#realign(nextCorrelationId - 1, place, false);
    this.#sentHighWatermark = -1;
  }

  /** Ends the pause and resets the backoff to its minimum. Call it when the cause of the rejections is gone. */
  resetBackoff(): void {
    this.#failures = 0;
    this.#pausedUntilMs = 0;
  }

  /** Schedules a reset, because the leader's log start has passed `nextOffset` and the missing records are gone. */
  onLogStartPassed(startOffset: number, nextCorrelationId: number): void {
    this.#realign(nextCorrelationId - 1, startOffset, true);
  }

  #realign(lastCorrelationId: number, nextOffset: number, reset: boolean): void {
    while (this.#inFlight.size > 0) {
      const dropped = this.#inFlight.shift();
      this.#firstCorrelationId = Math.max(this.#firstCorrelationId, (dropped?.correlationId ?? 0) + 1);
    }
    this.#firstCorrelationId = Math.max(this.#firstCorrelationId, lastCorrelationId + 1);
    this.#inFlightBytes = 0;
    this.#sentEpoch = 0;
    this.#state = 'probe';
    this.#nextOffset = nextOffset;
    this.#reset = reset;
  }

  #answered(correlationId: number): boolean {
    if (correlationId < this.#firstCorrelationId) return false;
    const oldest = this.#inFlight.peek();
    if (oldest === undefined || oldest.correlationId > correlationId) return false;
    // A partition's responses arrive in order, so a missing one means that the follower dropped that message.
    for (let sent = this.#inFlight.peek(); sent !== undefined && sent.correlationId <= correlationId;) {
      this.#inFlight.shift();
      this.#inFlightBytes -= sent.bytes;
      this.#answeredBytes += sent.bytes;
      this.#answeredStartOffset = sent.startOffset;
      sent = this.#inFlight.peek();
    }
    return true;
  }
}

/**
 * Returns the highest offset up to which the two logs can match, given the follower's largest epoch that is not above
 * the probed one.
 */
function commonEnd(follower: { readonly epoch: number; readonly endOffset: number }, log: LeaderLog): number {
  // The follower has no such epoch, so it reports its log start, before which everything is committed.
  if (follower.epoch === 0) return Math.min(follower.endOffset, log.sendableEnd);
  const own = log.endOffsetForEpoch(follower.epoch);
  const place = own.epoch === follower.epoch ? Math.min(own.endOffset, follower.endOffset) : own.endOffset;
  return Math.min(place, log.sendableEnd);
}
