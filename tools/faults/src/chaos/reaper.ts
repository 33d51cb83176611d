/**
 * `node reaper.ts NUMBER` waits until the process at the other end of stdin exits, and then cleans up its slot
 * (slot.ts).
 */
import { setTimeout } from 'node:timers/promises';
import { emptySlot, lockSlot } from './slot.ts';

const number = Number(process.argv[2]);
process.stdin.resume();
process.stdin.once('close', () => void reap());

/** Cleans up the slot, unless another run has claimed it and so has already done that. */
async function reap(): Promise<void> {
  // A dying process can close stdin before it releases the lock.
  for (let attempts = 0; attempts < 50; attempts++) {
    if ((await lockSlot(number)) !== undefined) return emptySlot(number);
    await setTimeout(100);
  }
}
