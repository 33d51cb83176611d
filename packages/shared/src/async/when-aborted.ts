/**
 * Listens efficiently to a widely shared signal, such as a server's shutdown signal. An AbortSignal compares each new
 * listener with all existing ones, so ten thousand subscriptions that each add a listener whenever they wait would use
 * a whole CPU core.
 */
import { BusySet } from '../collections/busy-collections.ts';

const callbacksOf = new WeakMap<AbortSignal, BusySet<() => void>>();

/**
 * Runs `callback` when the signal aborts, but never if it already has. Returns a function that removes the callback.
 * Adding and removing both take constant time.
 */
export function whenAborted(signal: AbortSignal, callback: () => void): () => void {
  const callbacks = callbacksOf.get(signal) ?? listenTo(signal);
  callbacks.add(callback);
  return () => callbacks.delete(callback);
}

function listenTo(signal: AbortSignal): BusySet<() => void> {
  const callbacks = new BusySet<() => void>();
  callbacksOf.set(signal, callbacks);
  const onAbort = (): void => {
    for (const callback of callbacks) callback();
    callbacks.clear();
  };
  signal.addEventListener('abort', onAbort, { once: true });
  return callbacks;
}
