/**
 * Times the silence of one group's members, or one queue's workers, whose connections were dropped, and of members that have
 * just joined. Nothing is stored, and a wrong verdict costs only repeated work, because epochs and lease IDs fence the suspect.
 *
 * Silence counts only while the suspect's peers are heard. If none is, the fault is probably in a shared proxy or in this
 * broker, and nobody could take over anyway.
 */

/** The most that one call adds, so that the first peer to return from an outage does not condemn the others. */
const stepMaxMs = 1_500;

export class Suspicions {
  /** By ID, the value of `#countedMs` at which the grace period ends. */
  readonly #deadlines = new Map<string, number>();
  #countedMs = 0;
  #countedAtMs = Number.NEGATIVE_INFINITY;

  /** A repeated report does not restart the grace period. */
  suspect(id: string, graceMs: number, nowMs: number): void {
    if (!this.#deadlines.has(id)) this.#deadlines.set(id, this.#countedBy(nowMs) + graceMs);
  }

  get isEmpty(): boolean {
    return this.#deadlines.size === 0;
  }

  suspects(): Iterable<string> {
    return this.#deadlines.keys();
  }

  clear(id: string): void {
    this.#deadlines.delete(id);
  }

  /** Notes that some member or worker can reach the coordinator. */
  witness(nowMs: number): void {
    this.#countedMs = this.#countedBy(nowMs);
    this.#countedAtMs = nowMs;
  }

  /** Returns the suspects whose grace period is over. */
  overdue(): string[] {
    return [...this.#deadlines].flatMap(([id, deadlineMs]) => (deadlineMs <= this.#countedMs ? id : []));
  }

  #countedBy(nowMs: number): number {
    return this.#countedMs + Math.min(nowMs - this.#countedAtMs, stepMaxMs);
  }
}
