/** A mutant of the fleet scenario. */
import type { FleetTwists } from '../fleet/brokers.ts';
import type { FleetSeedPart } from '../fleet/seed.ts';
import type { MutantBase } from './mutant.ts';

export interface FleetMutant extends MutantBase {
  readonly twists?: FleetTwists;
  /** Seed overrides that expose the mutant. */
  readonly fixed?: FleetSeedPart;
}
