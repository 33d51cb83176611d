/**
 * Listens efficiently to a widely shared signal, such as a server's shutdown signal. An AbortSignal compares each new
 * listener with all existing ones, so ten thousand subscriptions that each add a listener whenever they wait would use
 * a whole CPU core.
 */
const callbacksOf = new WeakMap<AbortSignal, Set<() => void>>();

/** Calls back when the signal aborts, and never if it has already. The result takes that back. Both cost the same however many listen. */
export function whenAborted(signal: AbortSignal, callback: () => void): () => void {
  const callbacks = callbacksOf.get(signal) ?? listenTo(signal);
  callbacks.add(callback);
  return () => callbacks.delete(callback);
}

function listenTo(signal: AbortSignal): Set<() => void> {
  const callbacks = new Set<() => void>();
  callbacksOf.set(signal, callbacks);
  const onAbort = (): void => {
    for (const callback of callbacks) callback();
    callbacks.clear();
  };
  signal.addEventListener('abort', onAbort, { once: true });
  return callbacks;
}
