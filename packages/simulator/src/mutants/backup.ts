/** Mutants of the backup and of restores. */
import { create } from '@bufbuild/protobuf';
import { Backup, BrokerCalls, Cut, History, UploadBatch } from '@fleetmq/broker/sim';
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import type { BackupSeed, FleetSeedPart } from '../fleet/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch } from './mutant.ts';

const backup: BackupSeed = {
  intervalMs: 1_000,
  chunkBytes: 4_096,
  chunkMs: 5_000,
  retentionMs: 10_000,
  latencyMs: 30,
  errorRate: 0,
  lateRate: 0,
  hasOutages: false,
};
const short: FleetSeedPart = { backup, faultsMs: 15_000, logSegmentBytes: 4_096, fleetFaults: ['transfer'] };
const withOutages: FleetSeedPart = {
  ...short,
  backup: { ...backup, hasOutages: true },
  faultsMs: 30_000,
  faultLastsMs: 20_000,
  burstMax: 16,
};

const ignoreArchive = () => patch(Backup.prototype, 'removableEnd', () => () => Number.POSITIVE_INFINITY);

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
    fixed: { ...short, fleetFaults: ['isolate-leader', 'pause'] },
    apply: () =>
      method(UploadBatch.prototype, 'catchUp').withArguments(([job, , hasTime]) => [job, job.log.endOffset, hasTime]),
  },
  {
    name: 'stale-reading-counts',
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
    seed: 2,
    fixed: short,
    apply: () => method(History.prototype, 'kept').withAnswer((points) => points.toReversed()),
  },
  {
    name: 'cut-splits-transactions',
    about: 'a restore does not move its cuts past the writes of the transactions that it commits',
    caughtBy: 'a transaction is restored wholly or not at all',
    seed: 3,
    fixed: { ...short, transactionalIds: 2, partitions: 3, clockDrift: 0.01 },
    apply: () => patch(Cut.prototype, 'close', () => () => 0),
  },
];
