/**
 * Runs V8's garbage collector on demand. Each step that copies a batch of 15 MiB leaves a buffer behind, and a few such steps
 * leave more than the memory governor's reserve before its next check. They are therefore collected before more are allocated.
 */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { ordinaryBufferBytesMax } from '@fleetmq/shared';
import { memoryLimitBytes } from './memory-limit.ts';

/** Less garbage than this is not worth a pause. */
const garbageBytesMin = 24 * 2 ** 20;
const scarceBelowBytes = 2 ** 30;

let gc: NodeJS.GCFunction | undefined;
/** The lowest value of `externalBytes` that was seen since the last collection. */
let lowestBytes = 0;

/** The memory of buffers and large strings, including those that are garbage. */
export function externalBytes(): number {
  return getHeapStatistics().external_memory;
}

/** Blocks the event loop. A thorough collection also returns free pages, and takes several times as long. */
export function collect(isThorough: boolean): void {
  if (gc === undefined) {
    setFlagsFromString('--expose-gc');
    gc = runInNewContext('gc') as NodeJS.GCFunction;
  }
  if (isThorough) gc({ type: 'major', execution: 'sync', flavor: 'last-resort' });
  else gc();
  // V8 frees buffers on another thread, which a busy machine delays. Its next collection first waits for that thread.
  gc({ type: 'minor', execution: 'sync' });
  lowestBytes = externalBytes();
}

/** Call this before work on a large batch. It does nothing with a memory limit of 1 GiB or more. */
export function collectIfScarce(): void {
  if ((memoryLimitBytes() ?? scarceBelowBytes) >= scarceBelowBytes) return;
  const bytes = externalBytes();
  lowestBytes = Math.min(lowestBytes, bytes);
  if (bytes - lowestBytes >= garbageBytesMin) collect(false);
}

/** Allocates a buffer for a server's pool. It is not zeroed, because nothing depends on its initial contents. */
export function allocateServerBuffer(length: number): Uint8Array {
  if (length > ordinaryBufferBytesMax) collectIfScarce();
  return Buffer.allocUnsafeSlow(length);
}
