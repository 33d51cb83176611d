/** Defers work until the event loop has read all its sockets, and HTTP/2 has sent what was written meanwhile. */
import { setImmediate } from 'node:timers';

const callbacks: (() => void)[] = [];

/** The callbacks share one immediate, because Node runs all microtasks after each. They must not throw. */
export function afterPoll(callback: () => void): void {
  if (callbacks.push(callback) > 1) return;
  setImmediate(() => {
    for (const each of callbacks.splice(0)) each();
  });
}

/**
 * Calls `onMissed` after `timeoutMs`, unless the returned function is called first. Timers fire before sockets are read, so
 * after a stall of this process, a plain timer would blame a peer whose bytes have arrived.
 */
export function peerDeadline(timeoutMs: number, onMissed: () => void): () => void {
  let isCancelled = false;
  const timer = setTimeout(() => afterPoll(() => isCancelled || onMissed()), timeoutMs);
  return () => {
    isCancelled = true;
    clearTimeout(timer);
  };
}
