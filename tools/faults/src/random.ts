/** Seeded randomness for fault schedules. */
import { type Random, seededRandom } from '@fleetmq/shared';

/** Draws the time until the next event of a Poisson process with a mean interval of `meanMs`. */
export function exponential(random: Random, meanMs: number): number {
  return -Math.log(1 - random.next()) * meanMs;
}

/** Derives a generator for each named part of a run, so that changing one part does not affect the others. */
export function streamsOf(seed: number): (name: string) => Random {
  return (name) => {
    let hash = seed | 0;
    for (let position = 0; position < name.length; position++) {
      hash = Math.imul(hash ^ name.charCodeAt(position), 0x01000193) ^ (hash >>> 15);
    }
    return seededRandom(hash);
  };
}
