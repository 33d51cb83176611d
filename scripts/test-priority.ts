/**
 * Decides which test files a run with a deadline admits, and which of them starts next. The runner asks again whenever a file has
 * ended, so the choice follows the machine's real speed.
 *
 * Files are admitted in an order that rotates with the number of commits, so no file is always the one that does not fit. Of those
 * admitted, the longest starts first, so the run does not end with idle workers that wait for one long file.
 */
import { demandsOf, mayRunTogether, workerCount } from './test-schedule.ts';

/** Multiples of this spread evenly between 0 and 1, so that even consecutive commits admit very different files. */
const goldenFraction = (Math.sqrt(5) - 1) / 2;
/** The run counts as having had this much work at the expected speed, so that its first short file cannot decide the slowdown. */
const assumedWorkMs = 60_000;

export interface Estimate {
  readonly file: string;
  /** How long the file will take from now on, on this machine. */
  readonly ms: number;
}

export interface RunState {
  /** The files that have not started, in the order of `rotate`. */
  readonly waiting: readonly Estimate[];
  readonly running: readonly Estimate[];
  readonly leftMs: number;
}

export function rotate<Item>(items: readonly Item[], commitCount: number): Item[] {
  const first = Math.floor(((commitCount * goldenFraction) % 1) * items.length);
  return [...items.slice(first), ...items.slice(0, first)];
}

/** How many times longer than their recorded durations the finished files have taken. */
export function slowdownOf(finished: { readonly recordedMs: number; readonly tookMs: number }): number {
  return (finished.tookMs + assumedWorkMs) / (finished.recordedMs + assumedWorkMs);
}

/** Returns undefined if no file should start before a running one has ended. If none is running, the run is then over. */
export function nextFile(state: RunState): string | undefined {
  const running = state.running.map(({ file }) => file);
  const isSerialTurnTaken = running.some((file) => demandsOf(file).isSerial);
  const longestFirst = admit(state).sort((left, right) => workMsOf(right) - workMsOf(left));
  const next = longestFirst.find(({ file }) => !(isSerialTurnTaken && demandsOf(file).isSerial));
  // No shorter file may take the idle workers, or one that needs several would never find enough of them.
  return next !== undefined && mayRunTogether([...running, next.file]) ? next.file : undefined;
}

/** Takes each file for which the workers have time left. The serial files must also fit one after another. */
function admit({ waiting, running, leftMs }: RunState): Estimate[] {
  const planned = [...running];
  for (const candidate of waiting) {
    const all = [...planned, candidate];
    const inSequence = demandsOf(candidate.file).isSerial
      ? all.filter(({ file }) => demandsOf(file).isSerial)
      : [candidate];
    const fits = sum(all.map(workMsOf)) <= workerCount * leftMs && sum(inSequence.map(({ ms }) => ms)) <= leftMs;
    if (fits) planned.push(candidate);
  }
  return planned.slice(running.length);
}

/** A file that keeps other workers idle counts for their time too. */
function workMsOf({ file, ms }: Estimate): number {
  return ms * demandsOf(file).workers;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
