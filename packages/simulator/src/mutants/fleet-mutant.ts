/** A mutant of the fleet scenario. */
import type { FleetTwists } from '../fleet/brokers.ts';
import type { FleetSeedPart } from '../fleet/seed.ts';
import type { MutantBase } from './mutant.ts';

export interface FleetMutant extends MutantBase {
  readonly twists?: FleetTwists;
  /** What brings it out, instead of what the seed draws. */
  readonly fixed?: FleetSeedPart;
}
