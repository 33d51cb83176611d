/**
 * Chooses and merges adjacent runs. A merge at least triples the run that an entry is in, so both the number of runs and
 * the number of times that an entry is rewritten grow logarithmically.
 */
import { assert, nextSlice, StepMeter, type Timers } from '@fleetmq/shared';
import { Heap } from './heap.ts';
import { compareKeys } from './key-ranges.ts';
import { Entry, type PageRef, TreeWriter } from './pages.ts';
import type { KeyIndexResources } from './resources.ts';
import type { Run, RunSummary } from './run.ts';

const growthMin = 3;
const inputsMax = 32;
/** Runs without entries must be merged too. */
const runOverheadBytes = 256;
const chunkBytes = 256 * 1024;

/** Receives the pages of a new run in order. */
export type PageSink = (pages: Uint8Array) => Promise<void>;

/** Returns the adjacent runs whose merge grows the largest of them most, or none if no merge is worthwhile. */
export function chooseMerge(runs: readonly Run[]): readonly Run[] {
  let best: readonly Run[] = [];
  let bestGrowth = 0;
  for (let first = 0; first < runs.length; first++) {
    let total = 0;
    let largest = 0;
    for (let last = first; last < Math.min(runs.length, first + inputsMax); last++) {
      const { from, sizeBytes } = runs[last] as Run;
      if (last > first && runs[last - 1]?.to !== from) break;
      total += sizeBytes + runOverheadBytes;
      largest = Math.max(largest, sizeBytes + runOverheadBytes);
      if (total / largest <= bestGrowth) continue;
      bestGrowth = total / largest;
      if (bestGrowth >= growthMin) best = runs.slice(first, last + 1);
    }
  }
  return best;
}

export async function mergeRuns(
  runs: readonly Run[],
  sink: PageSink,
  resources: KeyIndexResources,
): Promise<RunSummary> {
  const isContiguous = runs.every((run, index) => index === 0 || runs[index - 1]?.to === run.from);
  assert(isContiguous, 'only adjacent runs can be merged');
  const writer = new TreeWriter(resources.ports.checksum, resources.limits.pageBytes);
  const { from } = runs[0] as Run;
  const { to, lastEpoch } = (runs.at(-1) as Run).summary;
  const logBytes = runs.reduce((sum, run) => sum + run.logBytes, 0);
  const recordInputs = runs.map((run) => new Input(run, run.summary.records));
  const markerInputs = runs.map((run) => new Input(run, run.summary.markers));
  const records = await mergeTrees(recordInputs, writer, sink, resources.ports.timers);
  const markers = await mergeTrees(markerInputs, writer, sink, resources.ports.timers);
  await sink(writer.take());
  return { from, to, lastEpoch, logBytes, records, markers };
}

class Input {
  readonly entry = new Entry();
  readonly #from: number;
  readonly #to: number;
  readonly #leaves: AsyncGenerator<Uint8Array, void>;

  constructor(run: Run, root: PageRef | undefined) {
    this.#from = run.from;
    this.#to = run.to;
    this.#leaves = run.leaves(root);
  }

  nextInLeaf(): boolean {
    const { entry } = this;
    while (entry.next()) if (entry.offset >= this.#from && entry.offset < this.#to) return true;
    return false;
  }

  async nextLeaf(): Promise<boolean> {
    for (;;) {
      const { done, value } = await this.#leaves.next();
      if (done) return false;
      this.entry.open(value);
      if (this.nextInLeaf()) return true;
    }
  }
}

async function mergeTrees(
  inputs: readonly Input[],
  writer: TreeWriter,
  sink: PageSink,
  timers: Timers | undefined,
): Promise<PageRef | undefined> {
  const meter = new StepMeter();
  const heap = new Heap<Input>(
    ({ entry: a }, { entry: b }) => compareKeys(a.key, b.key, a.keyLength, b.keyLength) || a.offset - b.offset,
  );
  for (const input of inputs) if (await input.nextLeaf()) heap.push(input);
  for (let input = heap.first; input !== undefined; input = heap.first) {
    writer.add(input.entry);
    if (input.nextInLeaf() || (await input.nextLeaf())) heap.reorderFirst();
    else heap.pop();
    if (writer.pendingBytes >= chunkBytes) await sink(writer.take());
    if (meter.add()) await nextSlice(timers);
  }
  return writer.endTree();
}
