import type { Timers } from '../ports/ports.ts';

/**
 * Resolves after `delayMs`, when the signal aborts, or when `wake` is called. It never rejects. `listen` subscribes
 * `wake` to an event and returns a function that unsubscribes it.
 */
export function pause(
  timers: Timers,
  delayMs: number,
  signal: AbortSignal,
  listen: (wake: () => void) => () => void = () => () => undefined,
): Promise<void> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const wake = (): void => {
      timer.cancel();
      signal.removeEventListener('abort', wake);
      stopListening();
      resolve();
    };
    const timer = timers.after(delayMs, wake);
    const stopListening = listen(wake);
    signal.addEventListener('abort', wake, { once: true });
  });
}
