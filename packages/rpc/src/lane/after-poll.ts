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
