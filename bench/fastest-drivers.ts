/** Chooses among a system's clients from their trial runs, separately for writing and for reading. */
import type { DriverSpec } from './client/driver.ts';
import type { RunDrivers, RunFigures } from './run.ts';
import { median } from './statistics.ts';

export interface TrialRun {
  readonly driver: DriverSpec;
  readonly figures: RunFigures;
}

/** Returns undefined if there are no runs. Latency is timed within one process, so one client has both roles there. */
export function fastestDrivers(runs: readonly TrialRun[]): Required<RunDrivers> | undefined {
  const best = (score: (figures: RunFigures) => number): DriverSpec | undefined =>
    runs.toSorted((one, other) => score(other.figures) - score(one.figures))[0]?.driver;
  const writer = best(writeScore);
  const reader = best((figures) => figures.phases.consume?.perSecond ?? writeScore(figures));
  return writer && reader && { writer, reader };
}

function writeScore({ phases, latenciesUs }: RunFigures): number {
  return (phases.produce ?? phases.calls)?.perSecond ?? -median(latenciesUs);
}
