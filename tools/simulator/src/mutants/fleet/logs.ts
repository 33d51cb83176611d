/** Mutants of the partition log: syncing, recovery and truncation. */
import { Replica } from '@fleetmq/broker/sim';
import {
  decodeCommand,
  encodeCommand,
  joinEntryData,
  type MetadataCommand,
  type StateMachine,
  splitEntryData,
} from '@fleetmq/controller/sim';
import { Bookkeeper, EpochCache, LogState } from '@fleetmq/log/sim';
import { FrameCursor } from '@fleetmq/record';
import type { Offset } from '@fleetmq/shared';
import { SimDisk } from '../../disk.ts';
import type { FleetMutant } from '../fleet-mutant.ts';
import { liar, method, patch, patchCommands, patchGetter, together } from '../mutant.ts';
import {
  corruptSegmentOfLeader,
  losePowerAfterCheckpoint,
  losePowerAfterFailedSync,
  replaceEpochWithEarlierOne,
  tearLastWrite,
} from '../scripts/replicas.ts';

const { disk: foldersNotSynced } = liar(/^partitions\/[^/]+$/);

/** Makes all disks look identical and intact. */
function withoutDisks(command: MetadataCommand, view: StateMachine['view']): MetadataCommand {
  if (command.kind !== 'register-broker') return command;
  const previousBrokerEpoch = view.broker(command.brokerId)?.brokerEpoch ?? command.previousBrokerEpoch;
  return { ...command, diskId: 'the same', cleanShutdown: true, previousBrokerEpoch };
}

export const logMutants: readonly FleetMutant[] = [
  {
    name: 'log-segment-not-synced',
    about: 'the directory is not synced when a segment is created, so a power loss removes the whole segment',
    caughtBy: 'no log is corrupt on an intact disk',
    seed: 2,
    ...(foldersNotSynced === undefined ? {} : { twists: { disk: foldersNotSynced } }),
  },
  {
    name: 'torn-tail-believed',
    about: 'recovery treats torn batches as intact',
    caughtBy: 'the history of records is in order',
    fixed: { replicationFactor: 1, minInsyncReplicas: 1, logSegmentBytes: 65_536, keptOnPowerLoss: 1 },
    script: tearLastWrite,
    apply: () => patch(FrameCursor.prototype, 'hasValidChecksum', () => () => true),
  },
  {
    name: 'failed-sync-believed',
    about: 'a log continues after a failed fsync as if the data were durable (P21)',
    caughtBy: 'replicas are equal below their watermarks',
    fixed: { logSegmentBytes: 4_096 },
    script: losePowerAfterFailedSync,
    apply: () =>
      method(SimDisk.prototype, 'open').withAwaited((file) =>
        file.path.endsWith('.log') ? { ...file, sync: () => file.sync().catch(() => undefined) } : file,
      ),
  },
  {
    name: 'checkpoint-ahead-of-disk',
    about: 'the recovery point covers data that is not yet durable',
    caughtBy: 'no log is corrupt on an intact disk',
    fixed: { logSegmentBytes: 65_536 },
    script: losePowerAfterCheckpoint,
    apply: () => {
      const states = new WeakMap<Bookkeeper, LogState>();
      return together(
        patch(
          LogState.prototype,
          'queue',
          (real) =>
            function queue(this: LogState, frame) {
              states.set(this.parts.books, this);
              real.call(this as never, frame as never);
            },
        ),
        method(Bookkeeper.prototype, 'durablePoint').withAnswer((point, books) => {
          const state = states.get(books);
          if (state === undefined) return point;
          return { ...point, position: point.position + state.pending.bytes, offset: state.end as Offset };
        }),
      );
    },
  },
  {
    name: 'failed-read-taken-for-the-end',
    about: 'a failed read is treated as the end of the file (P13)',
    caughtBy: 'no log is corrupt on an intact disk',
    fixed: { fleetFaults: ['unreadable-disk', 'kill'], faultEveryMs: 1_000 },
    apply: () =>
      method(SimDisk.prototype, 'open').withAwaited((file) => ({
        ...file,
        read: (position, length) => file.read(position, length).catch(() => new Uint8Array(0)),
      })),
  },
  {
    name: 'wiped-disk-not-noticed',
    about: 'a broker that returns with an empty disk is treated as if it had its logs (P14)',
    caughtBy: 'every electable replica has all committed records',
    fixed: { fleetFaults: ['wiped-disk', 'isolate'], faultEveryMs: 2_000 },
    apply: () =>
      patchCommands((entry, { view }) => {
        const { timestampMs, command } = splitEntryData(entry.data);
        const believed = withoutDisks(decodeCommand(command), view);
        return { ...entry, data: joinEntryData({ timestampMs, command: encodeCommand(believed) }) };
      }),
  },
  {
    name: 'epochs-not-cut',
    about: 'a truncated log keeps the epochs of the removed batches (KIP-101)',
    caughtBy: 'all replicas are in sync and equal within a bounded time',
    fixed: { producers: [{ acks: 'leader', viaGateway: false, compression: 'none' }], lagTimeMaxMs: 30_000 },
    script: replaceEpochWithEarlierOne,
    apply: () => patch(EpochCache.prototype, 'truncateTo', () => () => undefined),
  },
  {
    name: 'offsets-given-out-twice',
    about: 'after a full disk, a leader reuses offsets in the same epoch that followers may already have (P22)',
    caughtBy: 'replicas are equal below their watermarks',
    fixed: { fleetFaults: ['full-disk', 'slow-disk'], faultEveryMs: 2_000, faultLastsMs: 1_000 },
    apply: () =>
      together(
        patchGetter(Replica.prototype, 'isSpoilt', () => false),
        patch(LogState.prototype, 'checkLeaderEpoch', () => () => undefined),
      ),
  },
  {
    name: 'rot-served',
    about: 'bytes that were corrupted on disk are served unchecked (J6)',
    caughtBy: 'replicas are equal below their watermarks',
    seed: 6,
    fixed: { fleetFaults: ['bit-rot'], faultEveryMs: 2_000, logSegmentBytes: 4_096 },
    apply: () => patch(FrameCursor.prototype, 'hasValidChecksum', () => () => true),
  },
  {
    name: 'rotten-replica-stays',
    about: 'a replica that finds corruption in its log stays in sync and is not rebuilt (J6, P20)',
    caughtBy: 'everything can be read within a bounded time',
    // Only the final check reads the log, so no earlier reader reveals the corruption.
    fixed: { consumers: [] },
    script: corruptSegmentOfLeader,
    apply: () => patchGetter(Replica.prototype, 'damage', () => undefined),
  },
];
