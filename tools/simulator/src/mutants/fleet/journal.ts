/** Mutants of the brokers' journal: syncing, replay, checkpoints and revocation. */
import { Backlog, decodeState, encodeState, journalFolder, statePath } from '@fleetmq/log/sim';
import { GuardedFile } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { SimDisk } from '../../disk.ts';
import type { FleetSeedPart } from '../../fleet/seed.ts';
import type { FleetMutant } from '../fleet-mutant.ts';
import { liar, method, patch } from '../mutant.ts';
import { deleteFilesInUse } from '../scripts/replicas.ts';

const { disk: journalNotSynced } = liar(/\.journal$/);

/** Every append is journaled, and stays in the journal for most of the run. */
const journal = { writeBytes: 65_536, checkpointBytes: 8_388_608, checkpointMs: 30_000 };

const powerLosses: FleetSeedPart = { journal, fleetFaults: ['power-loss-of-all'], keptOnPowerLoss: 0 };

export const journalMutants: readonly FleetMutant[] = [
  {
    name: 'journal-not-synced',
    about: 'an append is acknowledged before its journal write is durable',
    caughtBy: 'every electable replica has all committed records',
    fixed: powerLosses,
    ...(journalNotSynced === undefined ? {} : { twists: { disk: journalNotSynced } }),
  },
  {
    name: 'journal-not-replayed',
    about: 'a broker ignores its journal at startup',
    caughtBy: 'every electable replica has all committed records',
    fixed: powerLosses,
    apply: () =>
      method(SimDisk.prototype, 'list').withAwaited((names, [folder]) => (folder === journalFolder ? [] : names)),
  },
  {
    name: 'journal-not-written-back',
    about: 'a checkpoint retires a generation without writing its entries to their segments',
    caughtBy: 'every electable replica has all committed records',
    fixed: powerLosses,
    apply: () => patch(Backlog.prototype, 'writeBack', () => async () => undefined),
  },
  {
    name: 'journal-not-revoked',
    about: 'a segment is truncated without revoking its entries on disk, so replay brings the removed batches back',
    caughtBy: 'replicas are equal below their watermarks',
    fixed: {
      journal,
      fleetFaults: ['isolate-leader', 'isolate-leader', 'kill'],
      faultLastsMs: 6_000,
      sendEveryMs: 150,
    },
    seed: 6,
    apply: () =>
      method(SimDisk.prototype, 'writeFileAtomic').withArguments(([path, bytes]) => {
        const state = path === statePath ? decodeState(bytes, nodeChecksum) : undefined;
        return [path, state === undefined ? bytes : encodeState({ ...state, revoked: [] }, nodeChecksum)];
      }),
  },
  {
    name: 'deleted-files-unnoticed',
    about: 'a broker keeps writing to a journal and a segment that were deleted',
    caughtBy: 'every electable replica has all committed records',
    fixed: { journal, guardsFiles: true },
    script: deleteFilesInUse,
    apply: () => patch(GuardedFile.prototype, 'check', () => async () => undefined),
  },
];
