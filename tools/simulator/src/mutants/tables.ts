/** Mutants of conditional appends and tables. */
import { AppendConditions } from '@fleetmq/broker/sim';
import { Metadata } from '@fleetmq/client/sim';
import { KeySubscription } from '@fleetmq/gateway/sim';
import type { TablesSeedPart } from '../fleet/tables/seed.ts';
import { openDuringStalledFeed } from '../fleet/tables/stalled-feed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch } from './mutant.ts';

const fixed: TablesSeedPart = {
  table: { partitions: 1, updateEveryMs: 100, updateTimeoutMs: 20_000 },
  fleetFaults: ['kill'],
  faultsMs: 15_000,
  faultLastsMs: 500,
  sendEveryMs: 2_000,
  doubledRate: 0,
};

export const tableMutants: readonly FleetMutant[] = [
  {
    name: 'condition-before-deduplication',
    about: 'the offset is checked before deduplication, so a retry conflicts with its own first attempt',
    caughtBy: 'no update is applied twice',
    seed: 2,
    fixed,
    apply: () =>
      method(AppendConditions.prototype, 'admit').withArguments(([append]) => [{ ...append, duplicate: undefined }]),
  },
  {
    name: 'conflict-before-commit',
    about: 'a conflict is reported at once, although the record at that offset can still be truncated',
    caughtBy: 'a conflict is with a committed record',
    seed: 2,
    fixed,
    apply: () => method(AppendConditions.prototype, 'reportConflict').withArguments(([append]) => [append, 0]),
  },
  {
    name: 'condition-ignored',
    about: 'the leader appends whatever the expected offset is, as a broker that does not know the field would',
    caughtBy: 'no update is lost',
    fixed,
    apply: () => patch(AppendConditions.prototype, 'admit', () => () => true),
  },
  {
    name: 'table-misses-tombstones',
    about: 'a table that has fallen behind delete.retention.ms continues instead of reloading',
    caughtBy: 'all tables agree',
    seed: 2,
    fixed: { ...fixed, faultEveryMs: 60_000, faultsMs: 40_000, faultLastsMs: 20_000 },
    apply: () => method(Metadata.prototype, 'refresh').withAwaited((view) => ({ ...view, deleteRetentionMs: 2 ** 40 })),
  },
  {
    name: 'stalled-feed-served',
    about: 'a new reader of keys gets the tail of a stalled feed, whose tombstones have since been removed',
    caughtBy: 'all tables agree',
    fixed: { sendEveryMs: 2_000 },
    script: openDuringStalledFeed,
    apply: () => patch(KeySubscription.prototype, 'mayUse', () => () => true),
  },
];
