/** Limits how many of something are in use, for each key. */
import type { LimitLog } from '@fleetmq/shared/internal';

const retryAfterMs = 1_000;

export class CountLimit {
  readonly #log: LimitLog;
  readonly #max: number;
  readonly #text: string;
  readonly #counts = new Map<string | undefined, number>();

  /** `source` names the setting. */
  constructor(log: LimitLog, max: number, what: string, source: string) {
    this.#log = log;
    this.#max = Math.max(1, Math.floor(max));
    this.#text = `the gateway is at its limit of ${this.#max} ${what} (${source})`;
  }

  /** Returns the release, which must be called once. Throws LIMIT_EXCEEDED. */
  take(key?: string): () => void {
    const count = this.#counts.get(key) ?? 0;
    if (count >= this.#max) throw this.#log.refusal(this.#text, retryAfterMs, { for: key });
    this.#counts.set(key, count + 1);
    return () => {
      const left = (this.#counts.get(key) as number) - 1;
      if (left === 0) this.#counts.delete(key);
      else this.#counts.set(key, left);
    };
  }
}
