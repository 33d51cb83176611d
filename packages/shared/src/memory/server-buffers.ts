/**
 * A server's buffer pool, which frees what has been idle for one to two seconds. Buffers of the sizes that an earlier load
 * needed would otherwise be left to the garbage collector, and V8 counts them toward its next full collection.
 */

import type { Detachable } from '../portable.ts';
import type { Timer, Timers } from '../ports/ports.ts';
import { BufferPool, type BufferPoolOptions } from './buffer-pool.ts';
import { ordinaryBufferBytesMax } from './large-buffers.ts';

const freeAfterMs = 1_000;

/** The pool has a timer only while it has idle buffers, and none once `stack` is disposed of. */
export function openServerBuffers(
  options: Omit<BufferPoolOptions, 'onIdle' | 'onDrop'>,
  timers: Timers,
  stack: { defer(onDispose: () => void): void },
): BufferPool {
  let timer: Timer | undefined;
  let isClosed = false;
  const onIdle = (): void => {
    if (!isClosed) timer ??= timers.after(freeAfterMs, free);
  };
  const free = (): void => {
    timer = undefined;
    buffers.freeUnused();
    if (buffers.idleBytes > 0) onIdle();
  };
  const buffers = new BufferPool({ ...options, onIdle, onDrop: freeIfLarge });
  stack.defer(() => {
    isClosed = true;
    timer?.cancel();
  });
  return buffers;
}

/** Every reader of a large batch may drop one of these at the same time, which is faster than the garbage collector reacts. */
function freeIfLarge({ buffer }: Uint8Array): void {
  if (buffer.byteLength > ordinaryBufferBytesMax) (buffer as Detachable).transfer(0);
}
