/** Mutants of what counts as durable and committed, and of what is acknowledged to clients. */
import { Fetcher, IsrState, LeaderState, MessageGroup, PartitionState, Replica } from '@fleetmq/broker/sim';
import { DomainError } from '@fleetmq/shared';
import type { FleetMutant } from '../fleet-mutant.ts';
import { liar, method, patch, patchGetter, together } from '../mutant.ts';
import { loseResponseToExpansion } from '../scripts/replicas.ts';

const { disk: logsNotSynced } = liar(/\.log$/);

export const acknowledgmentMutants: readonly FleetMutant[] = [
  {
    name: 'acknowledged-before-durable',
    about: 'batches are acknowledged when they are written, not when they are durable (J4)',
    caughtBy: 'no log is corrupt on an intact disk',
    seed: 4,
    ...(logsNotSynced === undefined ? {} : { twists: { disk: logsNotSynced } }),
  },
  {
    name: 'acknowledged-at-once',
    about: 'batches are acknowledged once the leader has appended them, whatever level was requested',
    caughtBy: 'what is acknowledged is committed',
    apply: () => method(LeaderState.prototype, 'ackPoint').withAnswer(() => Number.POSITIVE_INFINITY),
  },
  {
    name: 'confirmed-before-durable',
    about: 'a follower confirms what it has appended, durable or not (P1)',
    caughtBy: 'a watermark is inside of its log',
    seed: 6,
    apply: () => patch(Replica.prototype, 'whenDurable', () => (_, done) => done(undefined)),
  },
  {
    name: 'group-of-the-first',
    about: 'only the first partition of a replication message arrives',
    caughtBy: 'all replicas are in sync and equal within a bounded time',
    fixed: { upgrade: undefined, partitions: 6, faultsMs: 5_000 },
    apply: () =>
      patch(
        MessageGroup.prototype,
        'add',
        (real) =>
          function add(this: MessageGroup, message) {
            if (this.isEmpty) Reflect.apply(real, this, [message]);
          },
      ),
  },
  {
    name: 'watermark-of-the-fastest',
    about: 'the watermark follows the fastest follower, not the slowest (P7)',
    caughtBy: 'every electable replica has all committed records',
    seed: 3,
    apply: () =>
      patch(
        LeaderState.prototype,
        'durableEndOf',
        (real) =>
          function durableEndOf(this: LeaderState, brokerId) {
            const endOf = (id: number): number => real.call(this as never, id as never) as number;
            return brokerId === this.localId ? endOf(brokerId) : Math.max(...this.followerIds.map(endOf));
          },
      ),
  },
  {
    name: 'watermark-over-committed',
    about: 'a replica proposed for the ISR is not waited for until the controllers respond (P7)',
    caughtBy: 'every electable replica has all committed records',
    fixed: { sessionTimeoutMs: 30_000 },
    script: loseResponseToExpansion,
    apply: () => patchGetter(IsrState.prototype, 'maximal', (_, isr) => isr.committed),
  },
  {
    name: 'watermark-of-a-gone-log',
    about: 'a saved high watermark is applied to the empty log that replaced the original',
    caughtBy: 'a watermark is inside of its log',
    seed: 3,
    fixed: { fleetFaults: ['failing-disk', 'kill'], lagTimeMaxMs: 1_000 },
    apply: () => patch(PartitionState.prototype, 'onLogOpened', () => () => undefined),
  },
  {
    name: 'min-insync-ignored',
    about: 'records are committed with fewer in-sync replicas than min.insync.replicas (J1)',
    caughtBy: 'what is committed is on min.insync.replicas disks',
    seed: 4,
    fixed: { replicationFactor: 3, minInsyncReplicas: 2 },
    apply: () =>
      together(
        method(PartitionState.prototype, 'applyAssignment').withArguments(([assignment, facts]) => [
          assignment,
          { ...facts, minInsyncReplicas: 1 },
        ]),
        method(LeaderState.prototype, 'onMinInsyncReplicas').withArguments(() => [1]),
      ),
  },
  {
    name: 'unknown-told-as-failed',
    about: 'a request that is waiting when the ISR becomes too small is told that nothing was written (P5)',
    caughtBy: 'the history of records is in order',
    fixed: {
      replicationFactor: 3,
      minInsyncReplicas: 2,
      fleetFaults: ['power-loss-of-two', 'cut-pair'],
      lagTimeMaxMs: 1_000,
      sendEveryMs: 150,
    },
    apply: () =>
      patch(
        LeaderState.prototype,
        'notEnoughReplicasAfterAppend',
        () => () => new DomainError('INVALID_REQUEST', 'nothing was written'),
      ),
  },
  {
    name: 'read-above-the-watermark',
    about: 'readers get what is durable on the leader, committed or not (J18)',
    caughtBy: 'what is read is committed',
    apply: () => {
      let isReading = false;
      return together(
        patchGetter(LeaderState.prototype, 'highWatermark', (value, leader) =>
          isReading ? leader.durableEndOffset : value,
        ),
        patch(
          Fetcher.prototype,
          'read',
          (real) =>
            function read(this: Fetcher, ...args) {
              isReading = true;
              try {
                // The patch lasts until the first await, by which time the high watermark has been read.
                return Reflect.apply(real, this, args) as ReturnType<Fetcher['read']>;
              } finally {
                isReading = false;
              }
            },
        ),
      );
    },
  },
  {
    name: 'served-before-confirmed',
    about: 'a new leader serves the high watermark that it knows, which may be stale, and refuses readers past it (P9)',
    caughtBy: 'a reader keeps its position',
    seed: 4,
    fixed: { fleetFaults: ['power-loss-of-all'], faultEveryMs: 4_000, faultLastsMs: 500, sendEveryMs: 150 },
    // Either rule alone keeps a reader's position, so both are disabled.
    apply: () =>
      together(
        patchGetter(LeaderState.prototype, 'servable', () => true),
        method(Fetcher.prototype, 'read').withAnswer(async (reading) => {
          const result = await reading;
          if (result.error !== undefined || result.nextOffset <= result.highWatermark) return result;
          return { ...result, error: new DomainError('OFFSET_OUT_OF_RANGE', 'the offset is past the high watermark') };
        }),
      ),
  },
];
