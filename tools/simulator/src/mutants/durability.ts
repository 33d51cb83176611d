/** Mutants of a controller's storage: what is written, synced, verified and kept. */
import { DiskRaftStorage, HardStateFiles, RaftWal, SnapshotFiles } from '@fleetmq/controller/sim';
import { emptyConfState } from '@fleetmq/raft';
import type { DiskFile } from '@fleetmq/shared';
import { liar, type Mutant, method, patch, together, twist } from './mutant.ts';
import { crashAfterRemoval } from './scripts/members.ts';
import { losePowerInNewTerm, restartAfterSnapshot, tearLogWrite } from './scripts/raft.ts';

/** Records of this kind are not written to the log. */
function forgetRecords(forgotten: 'reset' | 'commit'): () => void {
  return patch(
    RaftWal.prototype,
    'append',
    (real) =>
      async function append(this: RaftWal, records) {
        const kept = records.filter(({ kind }) => kind !== forgotten);
        if (kept.length > 0) await (real.call(this as never, kept as never) as Promise<void>);
      },
  );
}

/** Skips rewriting the existing data when the log is opened. */
function trustPageCache(): () => void {
  return patch(
    RaftWal,
    'open',
    (real) =>
      async function open(this: typeof RaftWal, options) {
        let isOpening = true;
        const undo = method(options.disk, 'open').withAwaited((file, [, mode]) => {
          const write: DiskFile['write'] = async (buffers, position) => {
            if (!isOpening || mode === 'create') await file.write(buffers, position);
          };
          return { ...file, write };
        });
        try {
          return await (real.call(this as never, options as never) as ReturnType<typeof RaftWal.open>);
        } finally {
          isOpening = false;
          undo();
        }
      },
  );
}

export const durabilityMutants: readonly Mutant[] = [
  {
    name: 'vote-not-written',
    about: 'term and vote are acknowledged but never written',
    caughtBy: 'the term never decreases',
    apply: () => patch(HardStateFiles.prototype, 'save', () => async () => undefined),
  },
  {
    name: 'ballot-not-synced',
    about: 'term and vote are written but not synced',
    caughtBy: { crash: /the vote file is only at term/ },
    seed: 2,
    twists: liar(/hard-state/),
  },
  {
    name: 'log-not-synced',
    about: 'entries are acknowledged before they are durable',
    caughtBy: { crash: /batch \d+ was durable/ },
    seed: 2,
    twists: liar(/\.wal$/),
  },
  {
    name: 'failed-tail-believed',
    about: 'data that a failed fsync left in the page cache is treated as durable after a restart (P21)',
    caughtBy: 'what was durable survives a crash',
    fixed: {
      operationEveryMs: 100,
      faults: ['failing-disk', 'power-loss', 'power-loss-of-all'],
      faultEveryMs: 300,
      faultLastsMs: 1_000,
    },
    apply: trustPageCache,
  },
  {
    name: 'new-segment-not-synced',
    about: 'the directory is not synced when a segment is created',
    caughtBy: { crash: /no write-ahead log segment/ },
    seed: 2,
    twists: liar(/^raft\/wal$/),
  },
  {
    name: 'checksum-ignored',
    about: 'torn log records are treated as intact',
    caughtBy: { crash: /log has a record of unknown kind \d+/ },
    fixed: { keptOnPowerLoss: 1 },
    script: tearLogWrite,
    twists: twist(() => ({ checksum: { crc32: () => 0 } })),
  },
  {
    name: 'snapshot-not-written',
    about: 'the log is truncated for a snapshot that was never stored',
    caughtBy: { crash: /no metadata snapshot is readable/ },
    apply: () => patch(SnapshotFiles.prototype, 'save', () => async (snapshot) => snapshot.index),
  },
  {
    name: 'snapshot-without-members',
    about: 'a snapshot lacks the configuration',
    caughtBy: 'the configuration is that of the log',
    apply: () =>
      method(SnapshotFiles.prototype, 'save').withArguments(([snapshot]) => [
        { ...snapshot, confState: emptyConfState },
      ]),
  },
  {
    name: 'old-log-behind-snapshot',
    about: 'the log is not emptied when a snapshot is installed',
    caughtBy: { crash: /has entry \d+ where \d+ was expected/ },
    fixed: { snapshotEntries: 20 },
    script: restartAfterSnapshot,
    apply: () => forgetRecords('reset'),
  },
  {
    name: 'answered-before-durable',
    about: 'a write is reported as durable while it is still in flight',
    caughtBy: 'the term never decreases',
    script: losePowerInNewTerm,
    apply: () =>
      patch(
        HardStateFiles.prototype,
        'save',
        (real) =>
          async function save(this: HardStateFiles, ballot) {
            void (real.call(this as never, ballot as never) as Promise<void>).catch(() => undefined);
          },
      ),
  },
  {
    name: 'commit-not-noted',
    about: 'the commit index is not persisted, so a restart may use a configuration that is two changes old',
    caughtBy: 'a leader has at most one configuration left to apply',
    seed: 7,
    apply: () =>
      together(
        patch(DiskRaftStorage.prototype, 'noteCommit', () => async () => undefined),
        forgetRecords('commit'),
      ),
  },
  {
    name: 'committed-before-noted',
    about: 'a membership change takes effect before its commit is recorded',
    caughtBy: 'the cluster recovers within a bounded time',
    fixed: { controllers: 1, spares: 1 },
    script: crashAfterRemoval,
    apply: () => patch(DiskRaftStorage.prototype, 'noteCommit', () => async () => undefined),
  },
];
