/** Mutants of what counts as durable and committed, and of what is acknowledged to clients. */
import { Fetcher, IsrState, LeaderState, PartitionState, Replica } from '@fleetmq/broker/sim';
import { DomainError } from '@fleetmq/shared';
import type { FleetMutant } from '../fleet-mutant.ts';
import { liar, method, patch, patchGetter, together } from '../mutant.ts';

const { disk: logsNotSynced } = liar(/\.log$/);

export const acknowledgmentMutants: readonly FleetMutant[] = [
  {
    name: 'acknowledged-before-durable',
    about: 'batches are acknowledged when they are written, not when they are durable (J4)',
    caughtBy: 'no log is found damaged on a disk that is whole',
    seed: 2,
    ...(logsNotSynced === undefined ? {} : { twists: { disk: logsNotSynced } }),
  },
  {
    name: 'acknowledged-at-once',
    about: 'batches are acknowledged when the leader has taken them, whatever was asked for',
    caughtBy: 'what is acknowledged is committed',
    apply: () => method(LeaderState.prototype, 'ackPoint').withAnswer(() => Number.POSITIVE_INFINITY),
  },
  {
    name: 'confirmed-before-durable',
    about: 'a follower confirms what it has appended, durable or not (P1)',
    caughtBy: 'a watermark is inside of its log',
    seed: 2,
    apply: () => patch(Replica.prototype, 'whenDurable', () => (_, done) => done(undefined)),
  },
  {
    name: 'watermark-of-the-fastest',
    about: 'the watermark follows the fastest follower, not the slowest (P7)',
    caughtBy: 'whoever may lead has all that is committed',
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
    about: 'who was proposed for the in-sync replicas is not waited for until the controllers have answered (P7)',
    caughtBy: 'whoever may lead has all that is committed',
    seed: 16,
    apply: () => patchGetter(IsrState.prototype, 'maximal', (_, isr) => isr.committed),
  },
  {
    name: 'watermark-of-a-gone-log',
    about: 'a recorded watermark is taken for that of the empty log that came in the place of the one it was of',
    caughtBy: 'a watermark is inside of its log',
    seed: 3,
    fixed: { fleetFaults: ['failing-disk', 'kill'], lagTimeMaxMs: 1_000 },
    apply: () => patch(PartitionState.prototype, 'onLogOpened', () => () => undefined),
  },
  {
    name: 'min-insync-ignored',
    about: 'records are committed with fewer in-sync replicas than min.insync.replicas (J1)',
    caughtBy: 'what is committed is on min.insync.replicas disks',
    seed: 2,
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
    about: 'who waits when the in-sync replicas become too few is told that nothing was written (P5)',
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
                // Up to its first wait: by then it has taken the watermark.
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
    about: 'a new leader shows readers the watermark that it knows, which may be an old one (P9)',
    caughtBy: 'a reader keeps its place',
    seed: 4,
    fixed: { fleetFaults: ['power-loss-of-all'], faultEveryMs: 4_000, faultLastsMs: 500, sendEveryMs: 150 },
    apply: () => patchGetter(LeaderState.prototype, 'servable', () => true),
  },
];
