/**
 * Handles stop signals: the first requests a graceful stop, and a second forces one. A single Ctrl-C can arrive twice, from
 * the terminal and from npm, so the same signal within 300 ms counts once.
 */
const sameSignalMs = 300;

/** Calls `onFirst` once, and `onSecond` for every signal after that. */
export function onStopSignals(
  signals: readonly NodeJS.Signals[],
  onFirst: (signal: NodeJS.Signals) => void,
  onSecond: (signal: NodeJS.Signals) => void,
): void {
  let first: { readonly signal: NodeJS.Signals; readonly atMs: number } | undefined;
  const onSignal = (signal: NodeJS.Signals): void => {
    if (first === undefined) {
      first = { signal, atMs: performance.now() };
      onFirst(signal);
    } else if (signal !== first.signal || performance.now() - first.atMs >= sameSignalMs) {
      onSecond(signal);
    }
  };
  for (const signal of signals) process.on(signal, onSignal);
}
