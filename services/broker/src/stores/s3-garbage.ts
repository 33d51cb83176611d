/**
 * Under a memory limit, collects the bodies of finished uploads, of which V8 would let tens of megabytes pile up. They cannot be
 * freed directly, because a socket may still be sending one after an early response. The thread's heap is small, so this is quick.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { memoryLimitBytes } from '@fleetmq/shared/runtime/memory-limit';

const garbageBytesMax = (memoryLimitBytes() ?? Number.POSITIVE_INFINITY) / 64;
let garbageBytes = 0;
let collect: (() => void) | undefined;

export function noteFinishedUpload(bytes: number): void {
  garbageBytes += bytes;
  if (garbageBytes < garbageBytesMax) return;
  garbageBytes = 0;
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as () => void;
  }
  setImmediate(collect);
}
