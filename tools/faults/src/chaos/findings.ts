/**
 * Collects a run's findings (violations, as text) and event counts. Only the first few findings are kept.
 */

const findingsMax = 50;

export class Findings {
  readonly #print: (line: string) => void;
  readonly #counts = new Map<string, number>();
  /** The findings in chronological order. */
  readonly all: string[] = [];

  constructor(print: (line: string) => void) {
    this.#print = print;
  }

  add(text: string): void {
    this.#print(`FOUND: ${text}`);
    if (this.all.length < findingsMax) this.all.push(text);
  }

  count(what: string): void {
    this.#counts.set(what, (this.#counts.get(what) ?? 0) + 1);
  }

  /** Returns the counts, sorted by name. */
  counts(): readonly (readonly [string, number])[] {
    return [...this.#counts].sort(([left], [right]) => (left < right ? -1 : 1));
  }
}
