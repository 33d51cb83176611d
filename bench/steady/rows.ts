/** Converts the points of a ladder to the rows that a results file stores, and back. */
import { formatCount } from '../page.ts';
import type { Measurement, Rounds } from '../results.ts';
import type { Point, Sample } from './ladder.ts';

interface Details {
  readonly perSecond: number;
  readonly figure: keyof Sample;
}

const figures = [
  { figure: 'p50', title: 'p50', unit: 'ms' },
  { figure: 'p99', title: 'p99', unit: 'ms' },
  { figure: 'cores', title: 'Server CPU', unit: 'cores' },
] as const;

/** A round has a row for each figure and rate, with a column for each system that was measured at that rate. */
export function roundsOf(points: readonly Point[]): Measurement[][] {
  const rates = [...Map.groupBy(points, ({ perSecond }) => perSecond)];
  return (points[0]?.samples ?? []).map((_, round) =>
    figures.flatMap(({ figure, title, unit }) =>
      rates.map(([perSecond, own]) => ({
        title: `${title} at ${formatCount(perSecond)} records/s`,
        unit,
        values: Object.fromEntries(own.map(({ system, samples }) => [system, (samples[round] as Sample)[figure]])),
        details: { perSecond, figure } satisfies Details,
      })),
    ),
  );
}

/** Returns each system's points in rising order. */
export function pointsOf({ rounds }: Rounds): Map<string, Point[]> {
  const cells = (rounds as readonly Measurement[][]).flatMap((rows, round) =>
    rows.flatMap(({ values, details }) =>
      Object.entries(values).map(([system, value]) => ({ ...(details as Details), round, system, value })),
    ),
  );
  const points = [...Map.groupBy(cells, ({ system, perSecond }) => `${system} ${perSecond}`).values()].map((own) => {
    const { system, perSecond } = own[0] as (typeof cells)[number];
    const samples = rounds.map(() => ({ p50: 0, p99: 0, cores: 0 }));
    for (const { round, figure, value } of own) Object.assign(samples[round] as Sample, { [figure]: value });
    return { system, perSecond, samples };
  });
  return Map.groupBy(points, ({ system }) => system);
}
