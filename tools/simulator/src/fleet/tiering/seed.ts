/** Turns a backup seed into one of the "tiering" scenario. */
import { seededRandom } from '@fleetmq/shared';
import { oneOf } from '../operations.ts';
import { type BackupSeed, backup, type FleetSeedPart, fleetSeed } from '../seed.ts';

/** Consecutive seeds take these in turn. */
const trials = ['repair', 'leader-behind', 'leader-diverged', 'leader-ahead', 'leader-empty'] as const;

export type TieringTrial = (typeof trials)[number];

export interface TieringSeed {
  /** How long into the load the operator turns tiered storage on. */
  readonly enableAfterMs: number;
  readonly localRetention: { readonly ms: number } | { readonly bytes: number };
  readonly trial?: TieringTrial | undefined;
}

export interface TieringSeedPart extends FleetSeedPart {
  readonly backup: BackupSeed;
  readonly tiering: TieringSeed;
}

export function tiering(seed: number): TieringSeedPart {
  const random = seededRandom(seed ^ 0x71e4ed);
  const pick = <const Value>(...values: readonly Value[]): Value => oneOf(random, values);
  const base = backup(seed);
  return {
    ...base,
    backup: {
      ...base.backup,
      chunkBytes: 4_096,
      retentionMs: pick(4_000, 10_000),
      damageRate: pick(0, 0.1, 0.3),
      trial: undefined,
    },
    tiering: {
      enableAfterMs: pick(0, 0, 10_000, 20_000),
      localRetention: pick({ ms: 1_000 }, { ms: 4_000 }, { bytes: 1 }, { bytes: 4_096 }),
      trial: trials[seed % trials.length],
    },
    fleetFaults: [...fleetSeed(seed).fleetFaults, pick('transfer', 'wiped-disk', 'delete-records')],
    faultsMs: 30_000,
    partitions: pick(1, 2),
    sendEveryMs: 600,
    burstMax: 16,
    cleanup: pick('none', 'bytes', 'age'),
    retentionBytes: 24_576,
    retentionMs: 20_000,
    transactionalIds: pick(0, 1, 2),
    groupMembers: 0,
    groupPrograms: 0,
    // That trial limits the time of a read from the start, which a slow store exceeds.
    throttlesMoves: false,
  };
}

export function tieredConfig(localRetention: TieringSeed['localRetention']): Record<string, string> {
  const limits = Object.entries(localRetention).map(([unit, value]) => [`local.retention.${unit}`, String(value)]);
  return { 'remote.storage.enable': 'true', ...Object.fromEntries(limits) };
}
