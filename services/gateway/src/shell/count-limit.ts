/** Limits how many of something are in use, for each key. */
import {
  type Finding,
  type LimitLog,
  type MemoryBudget,
  type MemoryUseName,
  memoryBudgetLimit,
  memoryBudgetText,
  nearCapacity,
  type Subject,
} from '@fleetmq/shared';

const retryAfterMs = 1_000;

export class CountLimit {
  readonly #log: LimitLog;
  readonly #max: number;
  readonly #text: string;
  readonly #what: string;
  readonly #setting: string;
  readonly #counts = new Map<string | undefined, number>();
  #fitsMemory: ((count: number) => boolean) | undefined;

  constructor(log: LimitLog, max: number, what: string, setting: string) {
    this.#what = what;
    this.#setting = setting;
    this.#log = log;
    this.#max = Math.max(1, Math.floor(max));
    this.#text = `the gateway is at its limit of ${this.#max} ${what} (see ${setting})`;
  }

  /** Makes the count that has no key a use of the process's memory. */
  joinBudget(budget: MemoryBudget, name: MemoryUseName, bytesEach: number): void {
    const neededBytes = (): number => (this.#counts.get(undefined) ?? 0) * bytesEach;
    const share = budget.join(name, { bytesMax: this.#max * bytesEach, neededBytes });
    this.#fitsMemory = (count) => share.allows(count * bytesEach);
  }

  /** Warns of the count that has no key, which all callers share. */
  findings(node: Subject): Finding[] {
    const used = this.#counts.get(undefined) ?? 0;
    return nearCapacity(node, { used, max: this.#max, what: this.#what, setting: this.#setting });
  }

  /** Returns the release, which must be called once. Throws LIMIT_EXCEEDED. */
  take(key?: string, amount = 1): () => void {
    const count = this.#counts.get(key) ?? 0;
    const limit = { retryAfterMs, setting: this.#setting, isFull: key === undefined };
    if (count + amount > this.#max) throw this.#log.refusal(this.#text, limit, { for: key });
    if (this.#fitsMemory?.(count + amount) === false) {
      throw this.#log.refusal(memoryBudgetText(this.#what), { ...limit, ...memoryBudgetLimit }, { count });
    }
    this.#counts.set(key, count + amount);
    return () => {
      const left = (this.#counts.get(key) as number) - amount;
      if (left === 0) this.#counts.delete(key);
      else this.#counts.set(key, left);
    };
  }
}
