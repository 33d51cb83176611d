/** Mutants of leader epochs, truncation and in-sync replicas. */
import {
  FollowerAccount,
  IsrState,
  LeaderState,
  PartitionState,
  Replica,
  ReplicationReceiver,
} from '@fleetmq/broker/sim';
import type { EpochEntry } from '@fleetmq/log';
import { MetadataImage, noBroker, type PartitionImage } from '@fleetmq/metadata';
import { FrameCursor } from '@fleetmq/record';
import type { LeaderEpoch, Offset } from '@fleetmq/shared';
import type { FleetMutant } from '../fleet-mutant.ts';
import { method, patch, patchGetter, together } from '../mutant.ts';
import {
  loseResponseToExpansion,
  returnWithEmptyLog,
  returnWithLongerTail,
  unreplicatedWrites,
} from '../scripts/replicas.ts';

type Message = Parameters<ReplicationReceiver['handle']>[0];

/** Reports the message that a follower is handling, for the synchronous part of the handler. */
function whileHandling(note: (message: Message | undefined) => void): () => void {
  return patch(
    ReplicationReceiver.prototype,
    'handle',
    (real) =>
      function handle(this: ReplicationReceiver, ...args) {
        note(args[0]);
        try {
          Reflect.apply(real, this, args);
        } finally {
          note(undefined);
        }
      },
  );
}

/** The epochs of a log that matches the leader's over the whole range of the message. */
function epochsAsIn({ baseOffset, previousEpoch, batches }: Message): readonly EpochEntry[] {
  const entry = (epoch: number, startOffset: number): EpochEntry => ({
    epoch: epoch as LeaderEpoch,
    startOffset: startOffset as Offset,
  });
  const entries = [entry(previousEpoch, 0)];
  const cursor = new FrameCursor(batches);
  while (cursor.next() === 'frame') entries.push(entry(cursor.trailer.leaderEpoch, cursor.trailer.baseOffset));
  return baseOffset === 0 ? entries.slice(1) : entries;
}

/** A partition without a leader gets the first of its replicas that is not in sync. */
function withAnyLeader(image: MetadataImage, partition: PartitionImage): PartitionImage {
  const { leaderId, replicas, inSyncReplicas, leaderEpoch } = partition;
  if (leaderId !== noBroker) return partition;
  const other = replicas.find((id) => !inSyncReplicas.includes(id) && image.broker(id)?.state === 'active');
  if (other === undefined) return partition;
  return { ...partition, leaderId: other, inSyncReplicas: [other], leaderEpoch: (leaderEpoch + 1) as LeaderEpoch };
}

export const leadershipMutants: readonly FleetMutant[] = [
  {
    name: 'never-truncated',
    about: 'a follower keeps what its leader does not have',
    caughtBy: { crash: /the log ends at \d+, but was truncated at \d+/ },
    seed: 2,
    apply: () =>
      patch(
        Replica.prototype,
        'attach',
        (real) =>
          function attach(this: Replica, log) {
            log.truncateTo = () => Promise.resolve();
            real.call(this as never, log as never);
          },
      ),
  },
  {
    name: 'truncated-by-offset',
    about: 'a follower compares offsets with its leader, not epochs (KIP-101)',
    caughtBy: 'replicas are equal below their watermarks',
    fixed: { ...unreplicatedWrites, lagTimeMaxMs: 30_000 },
    script: returnWithLongerTail,
    apply: () => {
      let message: Message | undefined;
      return together(
        whileHandling((handled) => {
          message = handled;
        }),
        patch(
          Replica.prototype,
          'attach',
          (real) =>
            function attach(this: Replica, log) {
              const { epochs } = Object.getOwnPropertyDescriptors(Object.getPrototypeOf(log));
              Object.defineProperty(log, 'epochs', {
                get: () => (message === undefined ? epochs?.get?.call(log) : epochsAsIn(message)),
              });
              real.call(this as never, log as never);
            },
        ),
      );
    },
  },
  {
    name: 'old-leaders-obeyed',
    about: 'a follower accepts messages from a leader with a stale epoch (J26)',
    caughtBy: 'no log is corrupt on an intact disk',
    seed: 3,
    fixed: {
      fleetFaults: ['pause-leader', 'cut-from-controllers'],
      faultEveryMs: 2_000,
      faultLastsMs: 6_000,
      sendEveryMs: 150,
    },
    apply: () => {
      let message: Message | undefined;
      return together(
        whileHandling((handled) => {
          message = handled;
        }),
        patchGetter(PartitionState.prototype, 'leaderEpoch', (epoch) => Math.min(epoch, message?.leaderEpoch ?? epoch)),
        patchGetter(PartitionState.prototype, 'leaderId', (id) => message?.leaderId ?? id),
      );
    },
  },
  {
    name: 'in-sync-before-caught-up',
    about: 'a follower joins the ISR as soon as it responds (P10)',
    caughtBy: 'every electable replica has all committed records',
    seed: 2,
    apply: () => method(FollowerAccount.prototype, 'hasAll').withArguments(([, liveEpoch]) => [0, liveEpoch]),
  },
  {
    name: 'lost-answer-taken-for-no',
    about: 'an ISR change whose response is lost is treated as rejected (P7)',
    caughtBy: 'every electable replica has all committed records',
    fixed: { ...unreplicatedWrites, sessionTimeoutMs: 30_000 },
    script: loseResponseToExpansion,
    apply: () =>
      patch(
        IsrState.prototype,
        'markUncertain',
        () =>
          function markUncertain(this: IsrState, proposal) {
            this.refuse(proposal);
          },
      ),
  },
  {
    name: 'in-sync-replicas-of-its-own',
    about: 'a leader uses the ISR that it proposed without waiting for the response (P10)',
    caughtBy: 'every electable replica has all committed records',
    seed: 2,
    fixed: {
      fleetFaults: ['cut-from-controllers', 'cut-pair', 'one-way'],
      faultEveryMs: 2_000,
      faultLastsMs: 6_000,
      lagTimeMaxMs: 1_000,
    },
    apply: () => patchGetter(IsrState.prototype, 'maximal', (_, isr) => isr.pending?.members ?? isr.committed),
  },
  {
    name: 'unclean-election',
    about: 'an out-of-sync replica is elected when no in-sync replica can lead (J1)',
    caughtBy: 'leaders have all committed records',
    seed: 2,
    apply: () =>
      method(MetadataImage.prototype, 'apply').withArguments(([version, events], image) => {
        // Mutate the events in place, because the snapshot pages and the feed share them.
        for (const event of events) {
          if (event.kind === 'partition-changed')
            Object.assign(event, { partition: withAnyLeader(image, event.partition) });
        }
        return [version, events];
      }),
  },
  {
    name: 'failed-logs-count',
    about: 'confirmations from a failed log still count after the follower starts an empty one (P14)',
    caughtBy: 'every electable replica has all committed records',
    script: returnWithEmptyLog,
    apply: () =>
      together(
        patch(LeaderState.prototype, 'onFollowerFailed', () => () => undefined),
        patch(LeaderState.prototype, 'mayRebuild', () => () => true),
      ),
  },
];
