/** What a planted bug of a fleet is. */
import type { FleetTwists } from '../fleet/brokers.ts';
import type { FleetSeedPart } from '../fleet/seed.ts';
import type { PlantedBug } from './mutant.ts';

export interface FleetMutant extends PlantedBug {
  readonly twists?: FleetTwists;
  /** What brings it out, instead of what the seed draws. */
  readonly fixed?: FleetSeedPart;
}
