/** Runs the test files that fit before a deadline. It keeps the estimates up to date, and test-priority.ts makes the choices. */
import { type Estimate, nextFile, slowdownOf } from './test-priority.ts';
import { workerCount } from './test-schedule.ts';

export interface DeadlineRun {
  /** In the order of `rotate`. */
  readonly files: readonly string[];
  readonly recordedMsOf: (file: string) => number;
  readonly leftMs: () => number;
  /** Resolves with the time that the file took, without its preparations. No other running file has the same worker number. */
  readonly run: (file: string, worker: number) => Promise<number>;
}

export async function runUntilDeadline({ files, recordedMsOf, leftMs, run }: DeadlineRun): Promise<void> {
  const waiting = new Set(files);
  const running = new Map<string, { readonly leftAtStartMs: number; readonly ended: Promise<void> }>();
  const idleWorkers = Array.from({ length: workerCount }, (_, worker) => worker);
  const finished = { recordedMs: 0, tookMs: 0 };

  const estimate = (file: string): Estimate => {
    const leftAtStartMs = running.get(file)?.leftAtStartMs;
    const spentMs = leftAtStartMs === undefined ? 0 : leftAtStartMs - leftMs();
    return { file, ms: Math.max(0, recordedMsOf(file) * slowdownOf(finished) - spentMs) };
  };
  const runOn = async (worker: number, file: string): Promise<void> => {
    const tookMs = await run(file, worker);
    finished.tookMs += tookMs;
    finished.recordedMs += recordedMsOf(file);
    running.delete(file);
    idleWorkers.push(worker);
  };

  for (;;) {
    const file = nextFile({
      waiting: [...waiting].map(estimate),
      running: [...running.keys()].map(estimate),
      leftMs: leftMs(),
    });
    if (file !== undefined) {
      waiting.delete(file);
      running.set(file, { leftAtStartMs: leftMs(), ended: runOn(idleWorkers.pop() as number, file) });
    } else if (running.size > 0) {
      await Promise.race(Array.from(running.values(), ({ ended }) => ended));
    } else {
      return;
    }
  }
}
