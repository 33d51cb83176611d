/**
 * Lets new connections in before work that can wait. Node accepts one connection in each turn of the event loop, but reads all open
 * ones. On a busy server, the thirtieth new caller would therefore wait thirty times as long as the others.
 * Source: uv__server_io in libuv's src/unix/stream.c.
 */
import { setImmediate } from 'node:timers';

/** A flood of connections must not stop the other work. */
const skippedTurnsMax = 16;

let acceptedCount = 0;

/** A listener calls this for each connection. */
export function noteAccepted(): void {
  acceptedCount++;
}

/** Like `setImmediate`, but skips the turns that have accepted a connection, because more may be waiting. */
export function afterAccepting(run: () => void): void {
  setImmediate(check, run, acceptedCount, 0);
}

function check(run: () => void, countBefore: number, skippedTurns: number): void {
  if (acceptedCount === countBefore || skippedTurns === skippedTurnsMax) run();
  else setImmediate(check, run, acceptedCount, skippedTurns + 1);
}
