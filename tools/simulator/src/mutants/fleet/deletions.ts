/** Mutants of retention, DeleteRecords and compaction. */
import { BoundedWall, LeaderState } from '@fleetmq/broker/sim';
import { AbortedRanges } from '@fleetmq/log';
import { KeyMap, Log, TransactionIndex } from '@fleetmq/log/sim';
import { type FleetSeedPart, tombstonesMs } from '../../fleet/seed.ts';
import type { FleetMutant } from '../fleet-mutant.ts';
import { method, patch } from '../mutant.ts';
import { failOverAfterDeletion } from '../scripts/replicas.ts';

const busy: FleetSeedPart = { sendEveryMs: 150, logSegmentBytes: 4_096, faultEveryMs: 2_000 };

export const deletionMutants: readonly FleetMutant[] = [
  {
    name: 'retention-too-early',
    about: 'records are deleted half a minute before retention.ms expires (P23)',
    caughtBy: 'nothing is deleted that has to stay',
    fixed: { ...busy, cleanup: 'age', fleetFaults: ['transfer'] },
    apply: () => method(Log.prototype, 'applyRetention').withArguments(([at]) => [{ ...at, nowMs: at.nowMs + 30_000 }]),
  },
  {
    name: 'append-time-lags',
    about: 'append times ignore a suspend, so a restarted broker takes new records for old ones (P23)',
    caughtBy: 'nothing is deleted that has to stay',
    fixed: { ...busy, cleanup: 'age', suspends: true, fleetFaults: ['transfer'] },
    apply: () => method(BoundedWall.prototype, 'now').withAnswer((now) => ({ ...now, latestMs: now.earliestMs })),
  },
  {
    name: 'one-segment-too-many',
    about: 'retention by size leaves less than retention.bytes',
    caughtBy: 'nothing is deleted that has to stay',
    fixed: { ...busy, cleanup: 'bytes', fleetFaults: ['transfer'] },
    apply: () =>
      patch(
        Log.prototype,
        'applyRetention',
        (real) =>
          async function applyRetention(this: Log, at) {
            const { retentionBytes } = this.config;
            this.configure({ retentionBytes: Math.floor(retentionBytes / 2) });
            const report = await (real.call(this as never, at as never) as ReturnType<Log['applyRetention']>);
            this.configure({ retentionBytes });
            return report;
          },
      ),
  },
  {
    name: 'deleted-records-come-back',
    about: 'DeleteRecords responds before all in-sync replicas have deleted the records',
    caughtBy: 'what was deleted does not come back',
    fixed: { consumerLastsMs: 300 },
    script: failOverAfterDeletion,
    apply: () => patch(LeaderState.prototype, 'isStartShared', () => () => true),
  },
  {
    name: 'newest-of-a-key-removed',
    about: 'compaction removes the newest record of a key, too',
    caughtBy: 'the history of records is in order',
    fixed: {
      ...busy,
      cleanup: 'compact',
      keys: 300,
      tombstonesMs: tombstonesMs.long,
      fleetFaults: ['transfer'],
      faultsMs: 10_000,
      // A consumer that follows the log would read each record before it is removed.
      consumers: [],
    },
    apply: () =>
      method(KeyMap.prototype, 'newest').withAnswer((offset) => (offset === undefined ? offset : offset + 1)),
  },
  {
    name: 'tombstones-go-at-once',
    about: 'compaction removes tombstones together with what they delete',
    caughtBy: 'the history of records is in order',
    fixed: { ...busy, cleanup: 'compact', keys: 300, tombstonesMs: tombstonesMs.long, fleetFaults: ['transfer'] },
    apply: () => method(Log.prototype, 'compact').withArguments(([request]) => [{ ...request, deleteRetentionMs: 0 }]),
  },
  {
    name: 'tombstones-do-not-wait',
    about: 'tombstones are removed while a replica that still has the deleted records is down',
    caughtBy: 'deleted keys stay deleted',
    fixed: {
      ...busy,
      cleanup: 'compact',
      keys: 300,
      tombstonesMs: tombstonesMs.short,
      fleetFaults: ['kill'],
      faultEveryMs: 8_000,
      faultLastsMs: 25_000,
    },
    apply: () =>
      method(Log.prototype, 'compact').withArguments(([request]) => [
        { ...request, deleteRetentionMs: Math.min(request.deleteRetentionMs, tombstonesMs.short) },
      ]),
  },
  {
    name: 'aborted-records-replace-others',
    about: 'compaction treats an aborted record as the newest of its key',
    caughtBy: 'the history of records is in order',
    seed: 2,
    fixed: { ...busy, cleanup: 'compact', keys: 300, transactionalIds: 2, fleetFaults: ['transfer'] },
    apply: () => patch(TransactionIndex.prototype, 'abortedRanges', () => () => new AbortedRanges([])),
  },
];
