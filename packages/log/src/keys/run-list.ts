/**
 * The runs of one index. Invariant: they are sorted and disjoint, and each has an entry for every committed record with
 * a key in its range. There may be holes between them. The array is replaced on every change, so readers can keep it.
 */
import { assert } from '@fleetmq/shared';
import type { KeyIndexResources } from './resources.ts';
import type { Offsets, Run } from './run.ts';
import type { RunFiles } from './run-files.ts';
import { epochAt, type IndexSource } from './source.ts';

export class RunList {
  runs: readonly Run[] = [];
  readonly #resources: KeyIndexResources;
  readonly #files: RunFiles;
  #isClosed = false;

  constructor(resources: KeyIndexResources, files: RunFiles) {
    this.#resources = resources;
    this.#files = files;
  }

  /** Adds a run, which may replace the start of a stale one. It is discarded if it overlaps any other. */
  add(run: Run): void {
    const overlapped = this.runs.filter(({ from, to }) => from < run.to && run.from < to);
    const [stale] = overlapped;
    const replacesStart = overlapped.length === 1 && stale?.isStale === true && stale.from === run.from;
    if (replacesStart && stale.to > run.to) stale.from = run.to;
    else if (replacesStart) this.remove(stale);
    else if (stale !== undefined) {
      this.#dispose(run);
      return;
    }
    this.#insert(run);
  }

  /** The new run is discarded if one of its inputs has been removed or changed in the meantime. */
  replace(inputs: readonly Run[], run: Run): void {
    if (!inputs.every((input) => this.runs.includes(input) && !input.isStale)) {
      this.#dispose(run);
      return;
    }
    run.from = (inputs[0] as Run).from;
    for (const input of inputs) this.remove(input);
    this.#insert(run);
  }

  /** Returns false if it had already been removed. */
  remove(run: Run): boolean {
    if (!this.runs.includes(run)) return false;
    this.runs = this.runs.filter((other) => other !== run);
    this.#dispose(run);
    return true;
  }

  /** Removes the runs that the log no longer matches. The records in tiered storage never change. */
  verify(source: IndexSource): void {
    const { log } = source;
    const start = source.startOffset();
    for (const run of this.runs) {
      const { to, lastEpoch } = run.summary;
      const isSameHistory = to <= log.startOffset || (to <= log.endOffset && epochAt(log, to - 1) === lastEpoch);
      if (to <= start || !isSameHistory || run.isEvicted) this.remove(run);
      else run.from = Math.max(run.from, start);
    }
  }

  async close(): Promise<void> {
    const { runs } = this;
    this.#isClosed = true;
    this.runs = [];
    for (const run of runs) run.isClosed = true;
    for (const run of runs) {
      if (run.path === undefined) this.#resources.release(run);
      else await this.#resources.closeFile(run.path);
    }
  }

  #insert(run: Run): void {
    if (this.#isClosed) return;
    const runs = [...this.runs, run].sort((a, b) => a.from - b.from);
    const areDisjoint = runs.every(({ from, to }, index) => from < to && from >= (runs[index - 1]?.to ?? 0));
    assert(areDisjoint, 'the runs of a key index must be disjoint');
    this.runs = runs;
    if (run.path === undefined) this.#resources.hold(run);
  }

  #dispose(run: Run): void {
    run.isClosed = true;
    if (run.path === undefined) this.#resources.release(run);
    else this.#files.remove(run.path);
  }
}

/** Returns the parts of the range that no run covers, in order. */
export function holesIn(runs: readonly Run[], range: Offsets): Offsets[] {
  const holes: Offsets[] = [];
  let { from } = range;
  for (const run of runs) {
    const to = Math.min(run.from, range.to);
    if (from < to) holes.push({ from, to });
    from = Math.max(from, run.to);
  }
  if (from < range.to) holes.push({ from, to: range.to });
  return holes;
}
