/**
 * Decides which members may have a stream that this coordinator does not know of. Streams are not stored, so a coordinator that
 * takes over learns of them from the next heartbeats. A member that joins it has no such stream, because a new stream reports
 * its starts before it sends a record.
 */

/** Within this time after a failover, every open stream has sent the new coordinator a heartbeat. */
const knownAfterMs = 10_000;

export class UnknownStreams {
  #startedAtMs: number | undefined;
  /** The members that have joined in that time. */
  readonly #joined = new Set<string>();

  /** The time counts from the first call. Returns whether it is still running. */
  tick(nowMs: number): boolean {
    this.#startedAtMs ??= nowMs;
    if (nowMs < this.#startedAtMs + knownAfterMs) return true;
    this.#joined.clear();
    return false;
  }

  noteJoin(groupId: string, memberId: string, nowMs: number): void {
    if (this.tick(nowMs)) this.#joined.add(keyOf(groupId, memberId));
  }

  /** Ask this only about a member that has sent no heartbeat yet. */
  mayHaveOne(groupId: string, memberId: string, nowMs: number): boolean {
    return this.tick(nowMs) && !this.#joined.has(keyOf(groupId, memberId));
  }
}

function keyOf(groupId: string, memberId: string): string {
  return JSON.stringify([groupId, memberId]);
}
