/**
 * `node reaper.ts NUMBER` waits until the process at the other end of stdin exits, and then cleans up its slot
 * (slot.ts).
 */
import { emptySlot, lockSlot } from './slot.ts';

const number = Number(process.argv[2]);
process.stdin.resume();
process.stdin.once('close', () => void reap());

/** Cleans up the slot, unless another run has claimed it and so has already done that. */
async function reap(): Promise<void> {
  const lock = await lockSlot(number);
  if (lock !== undefined) await emptySlot(number);
}
