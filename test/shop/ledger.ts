/** What one feature's units have gone through, and the rules for what must therefore be delivered and stored. */
import assert from 'node:assert/strict';

export type Step = 'submitted' | 'acknowledged' | 'failed' | 'delivered';

export class Ledger {
  readonly counts: Record<Step, number> = { submitted: 0, acknowledged: 0, failed: 0, delivered: 0 };
  /** Units are submitted in the order of their numbers. */
  nextUnit = 0;
  readonly #name: string;
  readonly #mayRepeat: boolean;
  /** When each unit without a response was submitted. */
  readonly #waiting = new Map<number, number>();
  #longestWaitMs = 0;
  readonly #acknowledgedAtMs = new Map<number, number>();
  readonly #delivered = new Set<number>();

  constructor({ name, mayRepeat = false }) {
    this.#name = name;
    this.#mayRepeat = mayRepeat;
  }

  record(step: Step, unit: number, nowMs: number): void {
    this.counts[step]++;
    if (step === 'submitted') {
      this.nextUnit = unit + 1;
      this.#waiting.set(unit, nowMs);
    } else if (step === 'delivered') {
      assert.ok(Number.isInteger(unit) && unit < this.nextUnit, `${this.#name}: ${unit} was never submitted`);
      assert.ok(this.#mayRepeat || !this.#delivered.has(unit), `${this.#name}: unit ${unit} was delivered twice`);
      this.#delivered.add(unit);
    } else {
      this.#longestWaitMs = Math.max(this.#longestWaitMs, nowMs - (this.#waiting.get(unit) ?? nowMs));
      this.#waiting.delete(unit);
      if (step === 'acknowledged') this.#acknowledgedAtMs.set(unit, nowMs);
    }
  }

  /** Returns the longest wait for a response since the last call. */
  takeLongestWaitMs(): number {
    const waitMs = this.#longestWaitMs;
    this.#longestWaitMs = 0;
    return waitMs;
  }

  acknowledgedBefore(end: number): number[] {
    return [...this.#acknowledgedAtMs.keys()].filter((unit) => unit < end);
  }

  /** Says what is missing until every unit before `end` has failed or is delivered, and a later one is delivered too. */
  whyBehind(end: number): string | undefined {
    const waiting = [...this.#waiting.keys()].filter((unit) => unit < end);
    if (waiting.length > 0) return `${this.#name}: no response for ${waiting}`;
    const undelivered = this.acknowledgedBefore(end).filter((unit) => !this.#delivered.has(unit));
    if (undelivered.length > 0) return `${this.#name}: acknowledged but not delivered: ${undelivered}`;
    if (!this.#delivered.values().some((unit) => unit >= end)) return `${this.#name}: no new unit is delivered`;
    return undefined;
  }

  /** Returns the acknowledged units before `end` that are not stored. Throws if any unit is stored twice. */
  missingFrom(stored: readonly number[], end: number): number[] {
    const seen = new Set<number>();
    for (const unit of stored) {
      assert.ok(!seen.has(unit), `${this.#name}: unit ${unit} is stored twice`);
      seen.add(unit);
    }
    return this.acknowledgedBefore(end).filter((unit) => !seen.has(unit));
  }

  /** A restore may lose what was not yet acknowledged at the backup time. */
  restoreTo(backupTimeMs: number): void {
    this.#waiting.clear();
    for (const [unit, atMs] of this.#acknowledgedAtMs) if (atMs >= backupTimeMs) this.#acknowledgedAtMs.delete(unit);
  }
}
