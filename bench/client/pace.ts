/** Runs an open loop in real time, with a callback for each record that is due. */
import { OpenLoop } from './open-loop.ts';
import { Ticker } from './ticker.ts';

export interface PaceOptions {
  readonly perSecond: number;
  /** By default, the loop runs until `signal` aborts. */
  readonly count?: number;
  readonly signal?: AbortSignal;
}

/** Gives the ticker thread time to start. */
const startDelayMs = 200;

/** Calls `onDue` with each record's due time, however late it is. The next record does not wait for its result. */
export async function pace(options: PaceOptions, onDue: (dueMs: number) => void): Promise<void> {
  const { perSecond, count = Number.POSITIVE_INFINITY, signal } = options;
  const startMs = performance.now() + startDelayMs;
  const loop = new OpenLoop({ startMs, perSecond, count });
  await using ticker = new Ticker({ startMs, perSecond });
  while (!loop.isDone && signal?.aborted !== true) {
    await ticker.next();
    for (const dueMs of loop.take(performance.now())) onDue(dueMs);
  }
}
