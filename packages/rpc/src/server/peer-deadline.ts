/** A listener's timeout for something that a peer must do. */
import { afterRunning } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { afterPoll } from '../lane/after-poll.ts';

/**
 * Calls `onMissed` after `timeoutMs` of running time, unless the returned function is called first. Timers fire before sockets are
 * read, so a plain timer would blame a peer whose bytes have arrived.
 */
export function peerDeadline(timeoutMs: number, onMissed: () => void): () => void {
  let isCancelled = false;
  const ports = { clock: nodeClock, timers: nodeTimers };
  const timer = afterRunning(ports, timeoutMs, () => afterPoll(() => isCancelled || onMissed()));
  return () => {
    isCancelled = true;
    timer.cancel();
  };
}
