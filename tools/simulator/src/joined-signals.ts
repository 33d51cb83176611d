/**
 * Releases the signals that `AbortSignal.any` created during a run. Node retains such a signal while it has listeners,
 * even if it is unreachable. In production every wait ends, but a simulation stops in the middle of thousands, and each
 * would retain its whole run's memory forever.
 */
import { getEventListeners } from 'node:events';

const made = new Set<AbortSignal>();
const joinAny = AbortSignal.any;
let runs = 0;

/** Dispose of the result when the run ends. Runs may overlap, in which case the last one cleans up. */
export function watchJoinedSignals(): Disposable {
  if (runs++ === 0) AbortSignal.any = joinAndNote;
  return {
    [Symbol.dispose]: () => {
      if (--runs > 0) return;
      AbortSignal.any = joinAny;
      for (const signal of made) {
        for (const listener of getEventListeners(signal, 'abort')) {
          signal.removeEventListener('abort', listener as () => void);
        }
      }
      made.clear();
    },
  };
}

function joinAndNote(signals: Iterable<AbortSignal>): AbortSignal {
  const signal = joinAny.call(AbortSignal, [...signals]);
  made.add(signal);
  return signal;
}
