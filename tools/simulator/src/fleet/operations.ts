/** Helpers that all fleet operators share, for choosing random brokers and counting the outcomes of requests. */
import { type ErrorName, isDomainError, type Random } from '@fleetmq/shared';
import type { FleetWorld } from './world.ts';

/** The delay between the attempts of `insist`. */
const retryMs = 300;

/** `values` must not be empty. */
export function oneOf<Value>(random: Random, values: readonly Value[]): Value {
  return values[Math.floor(random.next() * values.length)] as Value;
}

/** All broker IDs, in random order. */
export function shuffledBrokers({ seed }: FleetWorld, random: Random): readonly number[] {
  const ids = Array.from({ length: seed.brokers }, (_, index) => ({ id: index + 1, rank: random.next() }));
  return ids.sort((left, right) => left.rank - right.rank).map(({ id }) => id);
}

/** Retries until `work` succeeds or the run fails. The error `doneCode` means that an earlier attempt succeeded. */
export async function insist(world: FleetWorld, work: () => Promise<unknown>, doneCode?: ErrorName): Promise<void> {
  while (world.failure === undefined) {
    try {
      await work();
      return;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (error.code === doneCode) return;
    }
    await world.scheduler.time.pass(retryMs);
  }
}

/** Counts a success as `what`, and a rejection or timeout as `what: CODE`. */
export async function attempt({ counts }: FleetWorld, what: string, work: () => Promise<unknown>): Promise<void> {
  try {
    await work();
    counts.add(what);
  } catch (error) {
    if (!isDomainError(error)) throw error;
    counts.add(`${what}: ${error.code}`);
  }
}
