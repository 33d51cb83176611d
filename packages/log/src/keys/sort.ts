/** A stable merge sort in steps. `Array.prototype.sort` cannot be interrupted, and takes tens of milliseconds for one scan. */
import { StepMeter, type Steps } from '@fleetmq/shared';

const comparisonsPerStep = 4_096;

/** Returns the numbers from 0 to `count - 1` in the order of `compare`. */
export function* sortedIndexes(count: number, compare: (a: number, b: number) => number): Steps<Uint32Array> {
  const meter = new StepMeter(comparisonsPerStep);
  let source = new Uint32Array(count).map((_, index) => index);
  let target = new Uint32Array(count);
  for (let width = 1; width < count; width *= 2) {
    for (let start = 0; start < count; start += 2 * width) {
      const middle = Math.min(start + width, count);
      const end = Math.min(middle + width, count);
      let left = start;
      let right = middle;
      for (let at = start; at < end; at++) {
        const isLeft =
          right === end || (left < middle && compare(source[left] as number, source[right] as number) <= 0);
        target[at] = source[isLeft ? left++ : right++] as number;
        if (meter.add()) yield;
      }
    }
    [source, target] = [target, source];
  }
  return source;
}
