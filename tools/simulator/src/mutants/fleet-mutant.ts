/** A mutant of the fleet scenario. */
import type { FleetTwists } from '../fleet/brokers.ts';
import type { FleetSeedPart } from '../fleet/seed.ts';
import type { FleetScript } from '../fleet/stage.ts';
import type { MutantBase } from './mutant.ts';

export interface FleetMutant extends MutantBase {
  readonly twists?: FleetTwists;
  /** Seed overrides that expose the mutant. */
  readonly fixed?: FleetSeedPart;
  /** Replaces the random faults, if few seeds would create the situation that exposes the mutant. */
  readonly script?: FleetScript;
}
