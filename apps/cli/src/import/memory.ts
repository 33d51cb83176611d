/** Keeps garbage from doubling the memory that an import needs. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const intervalBytes = 4 * 1024 * 1024;
let collect: ((options: { readonly type: 'minor' }) => void) | undefined;
let pendingBytes = 0;

/** Call this before the Kafka client is loaded, which would already make the young generation grow. */
export function limitHeapGrowth(): void {
  setFlagsFromString('--semi-space-growth-factor=1');
  // Buffers count towards this limit, so with half as much, full collections would take a fifth of the CPU time.
  setFlagsFromString('--heap-growing-percent=60');
}

/**
 * Call this with the size of the records that have been converted. A copy allocates many buffers but few objects, so V8 would
 * rarely collect its young generation, and the dead buffers would pile up.
 */
export function noteGarbage(bytes: number): void {
  pendingBytes += bytes;
  if (pendingBytes < intervalBytes) return;
  pendingBytes = 0;
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc');
  }
  collect?.({ type: 'minor' });
}
