/** Turns a fleet seed into one of the "tables" scenario. */
import { seededRandom } from '@fleetmq/shared';
import { oneOf } from '../operations.ts';
import type { FleetSeedPart } from '../seed.ts';

export interface TableSeed {
  readonly partitions: number;
  /** The mean pause of a writer between two updates. */
  readonly updateEveryMs: number;
  readonly updateTimeoutMs: number;
  /** Whether the last client opens only some keys. */
  readonly hasOnlyKeys?: boolean;
}

export interface TablesSeedPart extends FleetSeedPart {
  readonly table: TableSeed;
}

/** Counters take the place of the groups and of most of the other load. */
export function tables(seed: number): TablesSeedPart {
  const random = seededRandom(seed ^ 0x7ab1e);
  const pick = (...values: readonly number[]): number => oneOf(random, values);
  return {
    table: {
      partitions: pick(1, 2),
      updateEveryMs: pick(200, 600),
      updateTimeoutMs: pick(1_500, 20_000),
      hasOnlyKeys: seed % 2 === 0,
    },
    faultsMs: 30_000,
    doubledRate: pick(0, 0, 0.1),
    sendEveryMs: 2_000,
    transactionalIds: 0,
    groupMembers: 0,
    groupPrograms: 0,
  };
}
