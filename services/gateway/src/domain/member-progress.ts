/**
 * Decides whether a group member has stopped. The gateway sends its heartbeats, so an open stream shows nothing, and only commits
 * count as progress. A member may commit rarely or never, so it is removed only if it has asked for a timeout, and is otherwise
 * just reported. Time in which the coordinator was unreachable does not count, because the member could not commit.
 *
 * A member's reader may keep subscribing while its handler hangs. The coordinator therefore passes the time on from stream to stream.
 */

export interface ProgressRules {
  /** The request's `processing_timeout`, if it has one. */
  readonly processingTimeoutMs: number | undefined;
  /** The request's `max_uncommitted`, if it has one. */
  readonly uncommittedMax: number | undefined;
}

/** The timeouts with which the member joined. */
export interface JoinedTimeouts {
  readonly rebalanceTimeoutMs: number | undefined;
  /** Undefined if the member has the brokers' default. */
  readonly sessionTimeoutMs: number | undefined;
}

export interface ProgressSample {
  /** Since when the member has had records and committed none, or undefined if it has committed everything. */
  readonly waitingSinceMs: number | undefined;
  /** False for a live feed that has never committed. */
  readonly isCommitting: boolean;
  /** Whether the stream can send no more until the member commits or reads. */
  readonly isHeldUp: boolean;
  /** See `MemberPartitions.isRepeating`. Default false. */
  readonly isRepeating?: boolean;
}

export interface Stall {
  readonly timeoutMs: number;
  /** Whether the member must leave its group. */
  readonly isFatal: boolean;
}

export class MemberProgress {
  joined: JoinedTimeouts = { rebalanceTimeoutMs: undefined, sessionTimeoutMs: undefined };
  /** How long the member had committed nothing on its earlier streams. It is undefined until the first heartbeat has returned. */
  inheritedMs: number | undefined;
  readonly #rules: ProgressRules;
  #outageEndMs = Number.NEGATIVE_INFINITY;
  #heldUpSinceMs: number | undefined;

  constructor(rules: ProgressRules) {
    this.#rules = rules;
  }

  noteOutage(nowMs: number): void {
    this.#outageEndMs = nowMs;
  }

  /** Returns how long the member has had records and committed none. */
  silentMs({ waitingSinceMs, isRepeating }: ProgressSample, nowMs: number): number {
    const inheritedMs = isRepeating ? (this.inheritedMs ?? 0) : 0;
    return nowMs - Math.max((waitingSinceMs ?? nowMs) - inheritedMs, this.#outageEndMs);
  }

  /** Call this regularly. Returns undefined while the member is within its time. */
  judge(sample: ProgressSample, nowMs: number): Stall | undefined {
    const { waitingSinceMs, isCommitting, isHeldUp } = sample;
    this.#heldUpSinceMs = isHeldUp ? (this.#heldUpSinceMs ?? nowMs) : undefined;
    if (waitingSinceMs === undefined) return undefined;
    const silentMs = this.silentMs(sample, nowMs);
    const heldUpMs = Math.min(silentMs, nowMs - (this.#heldUpSinceMs ?? nowMs));
    const { processingTimeoutMs, uncommittedMax } = this.#rules;
    const { sessionTimeoutMs, rebalanceTimeoutMs } = this.joined;
    if (processingTimeoutMs !== undefined) return stallAfter(silentMs, processingTimeoutMs, true);
    // A member that has room for more records may be collecting them for one commit.
    const removal = uncommittedMax === undefined ? undefined : stallAfter(heldUpMs, sessionTimeoutMs, true);
    return removal ?? stallAfter(isCommitting ? silentMs : heldUpMs, rebalanceTimeoutMs, false);
  }
}

function stallAfter(waitedMs: number, timeoutMs: number | undefined, isFatal: boolean): Stall | undefined {
  return timeoutMs !== undefined && waitedMs >= timeoutMs ? { timeoutMs, isFatal } : undefined;
}
