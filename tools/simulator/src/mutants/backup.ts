/** Mutants of the backup and of restores. */
import { create } from '@bufbuild/protobuf';
import {
  Archive,
  Backup,
  BrokerCalls,
  BrokerFiles,
  Continuity,
  Cut,
  History,
  Identity,
  Lineages,
  OffsetRuns,
  QueueStates,
  RewritePass,
  Rounds,
  Term,
  UploadBatch,
  Uploader,
} from '@fleetmq/broker/sim';
import { Queue } from '@fleetmq/coordinator';
import { EvictedIds } from '@fleetmq/coordinator/sim';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import { removalRules } from '../fleet/backup/removal-model.ts';
import { isChange } from '../fleet/queues/storage-counts.ts';
import type { BackupSeed, FleetSeedPart } from '../fleet/seed.ts';
import type { FleetScript } from '../fleet/stage.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, patchGetter, together } from './mutant.ts';
import { commitAcrossPartitions } from './scripts/coordinators.ts';

type PointName = Parameters<Archive['readPoint']>[0];

export const backup: BackupSeed = {
  intervalMs: 1_000,
  chunkBytes: 4_096,
  chunkMs: 5_000,
  retentionMs: 10_000,
  latencyMs: 30,
  errorRate: 0,
  lateRate: 0,
  hasOutages: false,
  restoreFrom: 'own-store',
};
const short: FleetSeedPart = { backup, faultsMs: 15_000, logSegmentBytes: 4_096, fleetFaults: ['transfer'] };
const withOutages: FleetSeedPart = {
  ...short,
  backup: { ...backup, hasOutages: true },
  faultsMs: 30_000,
  faultLastsMs: 20_000,
  burstMax: 16,
};

export const briefly = (changed: Partial<BackupSeed>): FleetSeedPart => ({
  ...short,
  controllers: 1,
  partitions: 1,
  faultsMs: 2_000,
  faultEveryMs: 300,
  backup: { ...backup, ...changed },
});

export const restartLeader: FleetScript = async (stage) => {
  await stage.grow();
  const { leader } = stage;
  stage.kill(leader);
  await stage.failover(leader);
  stage.start(leader);
};

/** The chunks are too large for a base, which would remove old rows too. */
const removal = { fixed: briefly({ trial: 'removal', chunkBytes: 65_536 }), script: restartLeader };

const doNothing = () => async () => undefined;
export const ignoreArchive = (): (() => void) =>
  patch(Backup.prototype, 'removableEnd', () => () => Number.POSITIVE_INFINITY);

export const backupMutants: readonly FleetMutant[] = [
  {
    name: 'deletes-before-archiving',
    about: 'retention does not wait for the backup',
    caughtBy: 'nothing is deleted before it is archived',
    fixed: { ...withOutages, cleanup: 'bytes', retentionBytes: 8_192 },
    apply: ignoreArchive,
  },
  {
    name: 'compacts-before-archiving',
    about: 'compaction does not wait for the backup',
    caughtBy: 'nothing is compacted before it is archived',
    fixed: { ...withOutages, cleanup: 'compact' },
    apply: ignoreArchive,
  },
  {
    name: 'uploads-past-the-watermark',
    about: 'a leader uploads up to its log end, although it may be deposed and truncate those records',
    caughtBy: 'everything that is uploaded is committed',
    seed: 3,
    fixed: { ...short, fleetFaults: ['isolate-leader', 'pause'] },
    apply: () =>
      method(UploadBatch.prototype, 'catchUp').withArguments(([job, , hasTime]) => [job, job.log.endOffset, hasTime]),
  },
  {
    name: 'stale-reading-counts',
    seed: 2,
    about: "the coordinator calls only the leaders that it knows, so a deposed leader's high watermark counts",
    caughtBy: 'a complete point has everything that was committed before its time',
    fixed: {
      ...short,
      backup: { ...backup, intervalMs: 200, chunkBytes: 65_536, latencyMs: 1_000 },
      faultsMs: 30_000,
      partitions: 1,
      clockDrift: 0,
      faultEveryMs: 8_000,
      faultLastsMs: 20_000,
      fleetFaults: ['isolate-leader'],
    },
    apply: () =>
      patch(
        BrokerCalls.prototype,
        'call',
        (real) =>
          async function call(this: BrokerCalls, ...args: Parameters<BrokerCalls['call']>) {
            const [brokerId, { parent, output }] = args;
            const leads = this.image.snapshot().partitions.some(({ leaderId }) => leaderId === brokerId);
            return leads || parent !== BackupPeerService ? Reflect.apply(real, this, args) : create(output);
          },
      ),
  },
  {
    name: 'expiry-deletes-needed-objects',
    about: 'expiry keeps only the objects that the newest point needs',
    caughtBy: 'verification finds no problem',
    fixed: { ...short, cleanup: 'bytes', retentionBytes: 8_192, partitions: 1, burstMax: 16 },
    apply: () => {
      // Expiry keeps the objects that the oldest kept point needs, so this gives that point the newest one's contents.
      const newestOf = new WeakMap<PointName, PointName>();
      return together(
        method(History.prototype, 'kept').withAnswer((points) => {
          if (points[0] !== undefined) newestOf.set(points[0], points.at(-1) as PointName);
          return points;
        }),
        patch(Archive.prototype, 'readPoint', (real) => {
          return async function (this: Archive, name, signal) {
            const point = await Reflect.apply(real, this, [name, signal]);
            const { positions } = await Reflect.apply(real, this, [newestOf.get(name) ?? name, signal]);
            return { ...point, positions };
          };
        }),
      );
    },
  },
  {
    name: 'cut-splits-transactions',
    about: 'a restore does not move its cuts past the writes of the transactions that it commits',
    caughtBy: 'a transaction is restored wholly or not at all',
    fixed: { backup: { ...backup, intervalMs: 500 }, partitions: 3, clockDrift: 0.01, sendEveryMs: 2_000 },
    script: commitAcrossPartitions,
    apply: () => patch(Cut.prototype, 'close', () => () => 0),
  },
  {
    name: 'older-logs-replace-backup',
    about: 'a log that lacks records of its backup starts a new series',
    caughtBy: 'older disks never supersede a newer backup',
    fixed: briefly({ trial: 'older-records' }),
    apply: () =>
      together(
        patch(Rounds.prototype, 'assertNotDiverged', () => async () => undefined),
        method(Uploader.prototype, 'upload').withArguments(([archive, round, ...rest]) => [
          archive,
          { ...round, keepDiverged: false },
          ...rest,
        ]),
      ),
  },
  {
    name: 'forgets-divergence',
    about: 'a held backup continues once the topic that differs is deleted and the coordinator restarts',
    caughtBy: 'older disks never supersede a newer backup',
    fixed: briefly({ trial: 'older-records' }),
    apply: () => patch(Continuity.prototype, 'noteDivergence', doNothing),
  },
  {
    name: 'trusts-metadata-version',
    about: 'editions are not noted on the disks, so older metadata passes once restarts have raised its version',
    caughtBy: 'older disks never supersede a newer backup',
    fixed: briefly({ trial: 'older-metadata' }),
    apply: () => patch(Continuity.prototype, 'noteEdition', () => async () => false),
  },
  {
    name: 'failover-holds-backup',
    about: "a new coordinator lacks its predecessor's notes, and takes its own metadata for older",
    caughtBy: 'ordinary faults never hold the backup',
    seed: 2,
    fixed: { ...short, fleetFaults: ['kill'], remakesTopic: true },
    apply: () => patch(Continuity.prototype, 'noteEdition', () => async () => true),
  },
  {
    name: 'restarts-lost-backup',
    about: 'a cluster starts a new backup in a store that has lost the old one, such as a bare mount point',
    caughtBy: 'a lost backup is not silently started again',
    fixed: briefly({ trial: 'lost-store' }),
    apply: () => patch(Continuity.prototype, 'assertNew', doNothing),
  },
  {
    name: 'ignores-twin',
    about: "a coordinator does not check that the store's newest point is its own",
    caughtBy: 'of two copies, only the first to back up a change continues',
    seed: 4,
    fixed: briefly({ trial: 'twins' }),
    apply: () => method(Term.prototype, 'isCurrent').withAwaited(() => true),
  },
  {
    name: 'ignores-heartbeats',
    about: "expiry does not see another copy's heartbeats",
    caughtBy: "a clone never deletes the original's old records",
    seed: 2,
    fixed: briefly({ trial: 'clone' }),
    apply: () =>
      method(Archive.prototype, 'list').withArguments(([directory, parse, ...rest]) => [
        directory,
        directory === 'heartbeats' ? () => undefined : parse,
        ...rest,
      ]),
  },
  {
    name: 'replaced-server-writes',
    about: 'a server accepts writes without a lease',
    caughtBy: 'only one server accepts writes',
    fixed: briefly({ trial: 'takeover' }),
    apply: () => patch(Backup.prototype, 'assertWritable', () => () => undefined),
  },
  {
    name: 'skips-last-upload',
    about: 'a server that stops or is replaced does not back up its last records',
    caughtBy: 'a successor has what its predecessor backed up or handed over',
    fixed: briefly({ trial: 'takeover' }),
    apply: () => patch(Backup.prototype, 'lastRound', () => async () => true),
  },
  {
    name: 'forgets-witnesses',
    about: 'a point does not list what the brokers that are down have noted',
    caughtBy: 'ordinary faults never hold the backup',
    fixed: briefly({ trial: 'relay' }),
    apply: () => method(Continuity.prototype, 'witness').withAwaited((noted) => ({ ...noted, diskEditions: [] })),
  },
  {
    name: 'forgets-origin',
    about: 'a restore does not record which backup the cluster continues',
    caughtBy: "a restored cluster's backup names its origin",
    fixed: briefly({}),
    apply: () => patch(Identity.prototype, 'recordOrigin', doNothing),
  },
  {
    name: 'plans-latest-history',
    about: 'a plan takes the most recent of several histories',
    caughtBy: 'a plan never guesses between two histories',
    fixed: briefly({ trial: 'fork' }),
    apply: () => method(Lineages.prototype, 'candidates').withAnswer((backups) => backups.slice(0, 1)),
  },
  {
    name: 'plan-stays-with-coordinator',
    about: "the other brokers get no copy of a restore's plan",
    caughtBy: 'a restore ends within a bounded time',
    seed: 3,
    fixed: { ...briefly({ restoreFrom: 'read-only-store' }), partitions: 3 },
    apply: () => patch(BrokerFiles.prototype, 'readPart', () => async () => ({ part: new Uint8Array(), size: 0 })),
  },
  {
    name: 'writes-to-restore-url',
    about: 'a cluster backs itself up to the store that it restores from',
    caughtBy: 'nothing is written to backup.restore-url',
    fixed: briefly({ restoreFrom: 'restore-url' }),
    twists: { ports: (ports) => ({ ...ports, backupStore: ports.restoreStore ?? ports.backupStore }) },
  },
  {
    name: 'idle-rounds-write-points',
    about: 'a round writes a point although nothing has changed',
    caughtBy: 'an idle cluster writes one point in 60 intervals',
    fixed: briefly({ trial: 'idle' }),
    apply: () => patch(Term.prototype, 'repeats', () => () => false),
  },
  {
    name: 'busy-rounds-count-as-idle',
    about: 'a round with new records advances the backup time without a point',
    caughtBy: 'a restore has everything that was committed before its time',
    seed: 2,
    fixed: { ...short, clockDrift: 0 },
    apply: () => patch(Term.prototype, 'repeats', () => () => true),
  },
  {
    name: 'idle-backup-time-stalls',
    about: 'the backup time is that of the last point',
    caughtBy: 'idle rounds advance the backup time',
    fixed: briefly({ trial: 'idle' }),
    apply: () => {
      let pointMs = 0;
      return together(
        method(Term.prototype, 'publish').withArguments((args, { timeMs }) => {
          pointMs = timeMs;
          return args;
        }),
        patchGetter(Backup.prototype, 'backupTimeMs', (timeMs) => Math.min(timeMs, pointMs)),
      );
    },
  },
  {
    name: 'restore-loses-the-last-slot',
    about: "a restore stores all of a queue's state except its last slot",
    caughtBy: 'a restored queue has exactly its unfinished jobs',
    fixed: briefly({ trial: 'queue' }),
    script: restartLeader,
    apply: () =>
      method(QueueStates.prototype, 'plan').withAnswer((fields) => {
        fields.storedQueueState?.offsets?.pop();
        return fields;
      }),
  },
  {
    name: 'restore-loses-changes',
    about: "a restore copies a queue's pages without their change records",
    caughtBy: 'a restored queue has exactly its unfinished jobs',
    fixed: briefly({ trial: 'queue' }),
    script: restartLeader,
    apply: () =>
      method(QueueStates.prototype, 'apply').withArguments(([record, ...rest]) => {
        const isLost = record.value !== undefined && isChange(record.value, record.slot);
        return [isLost ? { ...record, value: undefined } : record, ...rest];
      }),
  },
  {
    name: 'interrupted-attempt-fails',
    about: 'an attempt that ended without a report, as in a restore, counts as a failure',
    caughtBy: 'an attempt that a restore interrupts is not a failure',
    fixed: briefly({ trial: 'queue' }),
    script: restartLeader,
    apply: () =>
      method(Queue.prototype, 'lease').withAnswer((jobs) => {
        for (const job of jobs) job.expirations = 0;
        return jobs;
      }),
  },
  {
    name: 'restored-jobs-lose-their-ids',
    about: 'the IDs of evicted jobs are free in a restored queue',
    caughtBy: 'restored jobs run once, with their IDs and values',
    fixed: briefly({ trial: 'queue' }),
    script: restartLeader,
    apply: () => patch(EvictedIds.prototype, 'slotsOf', () => () => []),
  },
  {
    name: 'earlier-points-read-copies',
    about: 'a rewritten chunk replaces its original in the points that precede it too',
    caughtBy: removalRules.keeps,
    ...removal,
    apply: () =>
      method(RewritePass.prototype, 'positionAt').withAnswer((position) => ({ ...position, rewrittenRound: 1e9 })),
  },
  {
    name: 'rewriting-drops-neighbors',
    about: 'a rewritten chunk also loses the record before a removed one',
    caughtBy: removalRules.keeps,
    ...removal,
    apply: () =>
      method(OffsetRuns.prototype, 'hasAll').withArguments(([start, end]) => [start, Math.max(end, start + 2)]),
  },
  {
    name: 'rewriting-ignores-markers',
    about: 'a pass compares the chunks with new erasure markers, but not the earlier ones that they cover',
    caughtBy: removalRules.isClean,
    ...removal,
    apply: () => method(RewritePass.prototype, 'onMarkers').withArguments(() => [[]]),
  },
  {
    name: 'interrupted-pass-counts',
    about: "after a restart or failover, a leader takes its predecessor's unfinished pass as finished",
    caughtBy: removalRules.isClean,
    ...removal,
    apply: () => {
      const seen = new WeakSet<RewritePass>();
      return method(RewritePass.prototype, 'positionAt').withArguments(([position, round], pass) => {
        if (position.rewriting && !seen.has(pass)) pass.onListed([], position);
        seen.add(pass);
        return [position, round];
      });
    },
  },
  {
    name: 'originals-never-expire',
    about: 'expiry does not see the copies of chunks, and so keeps their originals',
    caughtBy: removalRules.leaves,
    ...removal,
    apply: () =>
      method(Archive.prototype, 'scan').withAnswer(async function* (pages) {
        for await (const names of pages) yield names.filter((name) => !name.endsWith('-r'));
      }),
  },
];
