/**
 * Decides which system is measured at which rate, and in which order. Rates rise, and the systems alternate within each
 * round. It must never measure two systems at once.
 */
import type { Delays } from '../client/deliveries.ts';
import { inOrderOf } from '../rounds.ts';
import { median } from '../statistics.ts';

export interface Rung {
  readonly perSecond: number;
  /** Whether every system is measured at this rate, even one that was overloaded at a lower one. */
  readonly isRequired: boolean;
}

export interface Sample extends Delays {
  /** The CPU time of all the system's servers, divided by the elapsed time. */
  readonly cores: number;
}

/** These have one stream instead of partitions. They show what the machine allows, and only at the required rates. */
export const references = { redis: 'Redis, syncing', bare: 'Bare server' } as const;

export function isReference(system: string): boolean {
  return Object.values<string>(references).includes(system);
}

export interface System {
  readonly name: string;
  /** Resolves only when the system has drained. */
  measure(rung: Rung): Promise<Sample>;
}

/** The rounds of one system at one rate. */
export interface Point {
  readonly system: string;
  readonly perSecond: number;
  readonly samples: readonly Sample[];
}

/** A system sustains a rate if the median of its rounds' p99 is below this. */
export const sustainedP99Ms = 100;
/** From this median p99 on, a higher rate would only take long to drain. */
const overloadedP99Ms = 3 * sustainedP99Ms;

export async function climb(systems: readonly System[], rungs: readonly Rung[], rounds: number): Promise<Point[]> {
  const points: Point[] = [];
  const isOverloaded = ({ name }: System): boolean => {
    const last = points.findLast(({ system }) => system === name);
    return last !== undefined && medianOf(last, 'p99') >= overloadedP99Ms;
  };
  for (const rung of rungs) {
    const climbing = systems.filter((system) => rung.isRequired || !(isReference(system.name) || isOverloaded(system)));
    const samples = new Map(climbing.map((system) => [system, [] as Sample[]]));
    for (let round = 0; round < rounds; round++)
      for (const [system, own] of inOrderOf(round, [...samples])) own.push(await system.measure(rung));
    for (const [{ name }, own] of samples) points.push({ system: name, perSecond: rung.perSecond, samples: own });
  }
  return points;
}

export function medianOf({ samples }: Point, figure: keyof Sample): number {
  return median(samples.map((sample) => sample[figure]));
}

/** `points` are one system's, in rising order. Returns undefined if it sustained none of their rates. */
export function highestSustained(points: readonly Point[]): Point | undefined {
  return points.findLast((point) => medianOf(point, 'p99') < sustainedP99Ms);
}
