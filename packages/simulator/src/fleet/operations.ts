/** Helpers that all fleet operators share, for choosing random brokers and counting the outcomes of requests. */
import { type ErrorName, isDomainError, type Random } from '@fleetmq/shared';
import type { FleetWorld } from './world.ts';

/** Between two attempts of who insists. */
const retryMs = 300;

/** There has to be one. */
export function oneOf<Value>(random: Random, values: readonly Value[]): Value {
  return values[Math.floor(random.next() * values.length)] as Value;
}

/** All brokers, in any order. */
export function shuffledBrokers({ seed }: FleetWorld, random: Random): readonly number[] {
  const ids = Array.from({ length: seed.brokers }, (_, index) => ({ id: index + 1, rank: random.next() }));
  return ids.sort((left, right) => left.rank - right.rank).map(({ id }) => id);
}

/** Again and again, until it is done or the run has failed. `doneCode`: the refusal of who was asked before, and has done it. */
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

/** Counted as `what`, or as `what: CODE` when the fleet has refused it or nobody has answered. */
export async function attempt({ counts }: FleetWorld, what: string, work: () => Promise<unknown>): Promise<void> {
  try {
    await work();
    counts.add(what);
  } catch (error) {
    if (!isDomainError(error)) throw error;
    counts.add(`${what}: ${error.code}`);
  }
}
