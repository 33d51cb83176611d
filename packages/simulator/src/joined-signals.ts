/**
 * Node keeps what `AbortSignal.any` has made for as long as anybody listens to it, reachable or not. In production each such
 * wait ends; a simulation ends in the middle of thousands, and each would hold the memory of its whole run for ever.
 */
import { getEventListeners } from 'node:events';

const made = new Set<AbortSignal>();
const joinAny = AbortSignal.any;
let runs = 0;

/** To be disposed of when the run is over. Runs may overlap: the last one tidies up. */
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
