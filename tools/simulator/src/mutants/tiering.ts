/** Mutants of tiered storage. */
import {
  Archive,
  ExpirySchedule,
  type ObjectStore,
  ObjectWriter,
  RemoteReader,
  RemoteRetention,
  Replica,
  Restores,
  TieredLeader,
} from '@fleetmq/broker/sim';
import { RestoreState } from '@fleetmq/gen/client/backup';
import { Log } from '@fleetmq/log/sim';
import { MetadataImage, type RemoteLog } from '@fleetmq/metadata';
import { concatBytes, type Offset } from '@fleetmq/shared';
import type { FleetTwists } from '../fleet/brokers.ts';
import type { BackupSeed } from '../fleet/seed.ts';
import { doneMeansCopied } from '../fleet/tiering/borrowing.ts';
import type { TieringSeedPart, TieringTrial } from '../fleet/tiering/seed.ts';
import { backup, ignoreArchive } from './backup.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, patchGetter, together } from './mutant.ts';

const short: TieringSeedPart = {
  backup: { ...backup, retentionMs: 4_000 },
  tiering: { enableAfterMs: 0, localRetention: { bytes: 1 } },
  upgrade: undefined,
  controllers: 1,
  partitions: 1,
  faultsMs: 12_000,
  burstMax: 16,
  logSegmentBytes: 4_096,
  retentionBytes: 16_384,
  fleetFaults: ['transfer'],
};
const withStore = (faults: Partial<BackupSeed>): TieringSeedPart => ({
  ...short,
  backup: { ...short.backup, ...faults },
});
const inTrial = (trial: TieringTrial): TieringSeedPart => ({ ...short, tiering: { ...short.tiering, trial } });

const staysInStore = 'the store has all of a remote log intact';
const survives = 'offloaded records survive elections and repairs';

/** Changes the remote log that a replica sees until it leads. */
const beforeLeading = (change: (remote: RemoteLog) => RemoteLog | undefined) => () =>
  patchGetter(Replica.prototype, 'remote', (remote, replica) =>
    remote && !replica.state.leader ? change(remote) : remote,
  );

/** Changes the remote logs that expiry sees, in the restore points and in the metadata. */
function inExpiry(change: (remote: RemoteLog) => RemoteLog): () => () => void {
  const changed = <Holder extends { readonly remote?: RemoteLog }>(holder: Holder): Holder =>
    holder.remote ? { ...holder, remote: change(holder.remote) } : holder;
  return () =>
    together(
      method(Archive.prototype, 'readPoint').withAwaited((point) => ({
        ...point,
        positions: new Map(Array.from(point.positions, ([key, each]) => [key, changed(each)])),
      })),
      patch(
        ExpirySchedule.prototype,
        'tick',
        (real) =>
          function tick(this: ExpirySchedule) {
            const undo = method(MetadataImage.prototype, 'snapshot').withAnswer((image) => ({
              ...image,
              partitions: image.partitions.map(changed),
            }));
            Reflect.apply(real, this, []);
            undo();
          },
      ),
    );
}

/** Gives a patch the leader of the only tiered partition, which an object writer keeps private. */
function withLeader(apply: (leader: () => Replica | undefined) => () => void): () => void {
  let leader: Replica | undefined;
  const undo = patchGetter(Replica.prototype, 'remote', (remote, replica) => {
    if (replica.state.leader) leader = replica;
    return remote;
  });
  return together(
    undo,
    apply(() => leader),
  );
}

export const tieringMutants: readonly FleetMutant[] = [
  {
    name: 'evicts-before-commit',
    about: 'a leader deletes records once their object is verified, before the controllers know of it',
    caughtBy: 'nothing is deleted that has to stay',
    fixed: short,
    apply: () =>
      withLeader((leader) =>
        method(ObjectWriter.prototype, 'copy').withAwaited((extension) => {
          void leader()?.log?.advanceStartOffset(extension.name.endOffset as Offset);
          return extension;
        }),
      ),
  },
  {
    name: 'evicts-unverified',
    about: "a leader trusts the store's acknowledgment instead of reading the object back",
    caughtBy: staysInStore,
    fixed: withStore({ damageRate: 0.5 }),
    twists: withPort((store) => {
      const sent = new Map<string, Uint8Array>();
      return {
        put: (key, pieces, signal) => {
          if (key.includes('/remote/')) sent.set(key, new Uint8Array(concatBytes(pieces)));
          return store.put(key, pieces, signal);
        },
        get: async (key, signal, range) => (!range && sent.get(key)) || store.get(key, signal, range),
      };
    }),
  },
  {
    name: 'evicts-open-transactions',
    about: 'a leader offloads past the last stable offset, so an object lacks the outcome of a transaction',
    caughtBy: 'a remote log ends by the last stable offset',
    fixed: { ...short, consumers: [], transactionalIds: 2, transactionTimeoutMs: 6_000 },
    apply: () => patch(Log.prototype, 'lastStableOffset', () => (highWatermark) => highWatermark),
  },
  {
    name: 'evicts-before-archiving',
    about: 'offloading does not wait for the backup, which reads only the local log',
    caughtBy: 'nothing is deleted before it is archived',
    fixed: withStore({ intervalMs: 5_000 }),
    apply: ignoreArchive,
  },
  {
    name: 'expires-the-only-copy',
    about: 'expiry deletes objects up to the start of the local log, as it does with chunks',
    caughtBy: staysInStore,
    fixed: short,
    apply: inExpiry((remote) => ({ ...remote, startOffset: remote.endOffset })),
  },
  {
    name: 'expires-borrowed-objects',
    about: "expiry deletes a deleted topic's objects while its restored copy still reads them",
    caughtBy: 'borrowed objects never expire',
    fixed: inTrial('repair'),
    apply: inExpiry((remote) => ({ ...remote, spans: remote.spans.map(({ source: _source, ...span }) => span) })),
  },
  {
    name: 'done-once-open',
    about: 'a restore is reported as done while its topics still borrow objects',
    caughtBy: doneMeansCopied,
    fixed: inTrial('repair'),
    apply: () =>
      method(Restores.prototype, 'describe').withAwaited((progress) =>
        progress.topicsOpen ? Object.assign(progress, { state: RestoreState.DONE }) : progress,
      ),
  },
  {
    name: 'never-expires-objects',
    about: 'expiry overlooks the remote logs',
    caughtBy: 'expired objects are deleted within a bounded time',
    fixed: { ...short, cleanup: 'bytes' },
    apply: () =>
      method(Archive.prototype, 'list').withAwaited((names, [directory]) => (directory === 'remote' ? [] : names)),
  },
  {
    name: 'trims-by-local-retention',
    about: 'the local retention applies to the remote log too',
    caughtBy: 'only retention and DeleteRecords move the start of a tiered log',
    fixed: { ...short, cleanup: 'bytes' },
    apply: () =>
      method(RemoteRetention.prototype, 'newStart').withAwaited((start, [{ remote }]) => ({
        ...start,
        offset: remote?.endOffset ?? 0,
      })),
  },
  {
    name: 'never-trims-remote-log',
    about: 'retention.bytes applies only to the local log',
    caughtBy: 'retention trims a remote log within a bounded time',
    fixed: { ...short, cleanup: 'bytes' },
    apply: () => method(RemoteRetention.prototype, 'newStart').withAwaited(() => ({ offset: 0, bytes: 0 })),
  },
  {
    name: 'offloading-never-resumes',
    about: "a partition's task hangs after a failure",
    caughtBy: 'old records leave the disks within a bounded time',
    fixed: { ...withStore({ damageRate: 1 }), fleetFaults: ['client-cut'] },
    apply: () =>
      method(TieredLeader.prototype, 'step').withAnswer((step) => step.catch(() => new Promise(() => undefined))),
  },
  {
    name: 'forgets-aborted-transactions',
    about: 'a read from the store has no aborted transactions, because the local log has forgotten them',
    caughtBy: 'a tiered log is read completely, once and in order',
    fixed: { ...short, transactionalIds: 2 },
    apply: () =>
      method(RemoteReader.prototype, 'read').withAnswer((read) =>
        read instanceof Promise ? read : { ...read, aborted: [] },
      ),
  },
  {
    name: 'finds-only-local-times',
    about: 'a lookup by time skips the remote log',
    caughtBy: 'a lookup skips no retained record of its time',
    seed: 2,
    fixed: short,
    apply: () => method(RemoteReader.prototype, 'offsetForTime').withAwaited(() => undefined),
  },
  {
    name: 'remote-is-out-of-range',
    about: 'a fetch is checked against the start of the local log',
    caughtBy: 'a retained offset is never out of range or corrupt',
    seed: 2,
    fixed: { ...short, consumers: [] },
    apply: () => patchGetter(Replica.prototype, 'startOffset', (_start, { log }) => log?.startOffset ?? 0),
  },
  {
    name: 'continues-series',
    about: 'a series continues after an unclean election, so a late object of the lost history counts',
    caughtBy: survives,
    fixed: inTrial('leader-behind'),
    apply: () =>
      withLeader((leader) =>
        method(ObjectWriter.prototype, 'copy').withArguments(([archive, remote, ...rest]) => [
          archive,
          { ...remote, uncleanEpoch: leader()?.uncleanElection?.leaderEpoch ?? 0 },
          ...rest,
        ]),
      ),
  },
  {
    name: 'leads-behind-remote-log',
    about: 'a new leader whose log ends before the remote log assigns its offsets again',
    caughtBy: survives,
    fixed: inTrial('leader-behind'),
    apply: beforeLeading(() => undefined),
  },
  {
    name: 'leads-with-diverged-log',
    about: "a new leader compares only its log's end with the remote log, and not the leader epoch there",
    caughtBy: survives,
    fixed: inTrial('leader-diverged'),
    apply: beforeLeading((remote) => ({ ...remote, lastEpoch: 0 })),
  },
  {
    name: 'restart-loses-markers',
    about: 'a log that restarts at the end of the remote log does not end the transactions that were open there',
    caughtBy: survives,
    fixed: inTrial('leader-behind'),
    apply: beforeLeading((remote) => ({ ...remote, transactions: [] })),
  },
];

function withPort(change: (store: ObjectStore) => Partial<ObjectStore>): FleetTwists {
  return {
    ports: ({ backupStore: store, ...ports }) => ({ ...ports, backupStore: store && { ...store, ...change(store) } }),
  };
}
