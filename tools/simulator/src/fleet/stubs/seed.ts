/** Turns a fleet seed into one of the "stubs" scenario. */

import { type Habits, type WriteStyle, writeStyles } from '@fleetmq/faults/stub-caller';
import { seededRandom } from '@fleetmq/shared';
import { oneOf } from '../operations.ts';
import { type FleetSeedPart, fleetSeed } from '../seed.ts';

/** The fractions of the calls that meet each of the workload's own faults. */
export interface CallFaults {
  /** The response is lost after the call has succeeded. */
  readonly discard: number;
  /** The transformer fails after its writes, and so aborts. */
  readonly abort: number;
  /** The transformer stalls before a write, until its transaction has timed out. */
  readonly stall: number;
  /** The gateway loses its connections to the brokers during a write. */
  readonly reset: number;
  /** A transformer's write is invalid, so its leader refuses it. */
  readonly refuse: number;
}

export interface StubSeed {
  readonly partitions: number;
  /** The number of records that wait for the first members. */
  readonly backlog: number;
  /** Each transaction draws one. */
  readonly styles: readonly WriteStyle[];
  /** The most writes of a transaction to one partition, which remembers only a producer's last five. */
  readonly writesMax: number;
  readonly commitEvery: number;
  /** Where a cancellation can be lost, only this ends the stream, because the simulated network never reports an unread one. */
  readonly maxAgeSeconds: number | undefined;
  readonly callFaults: CallFaults;
  readonly habits: Omit<Habits, 'abandonsStreams'>;
  /** The fraction of the responses at which a member leaves its loop without cancelling the stream. */
  readonly abandonRate: number;
  readonly hasOneEpochWriter: boolean;
  /** Whether nodes, disks and the network fail, and members are killed and paused. */
  readonly hasCrashes: boolean;
  /** Members only join and leave, lose responses and abort. No record may then be handled twice, and no call refused. */
  readonly isOrderly: boolean;
}

export interface StubsSeedPart extends FleetSeedPart {
  readonly stubs: StubSeed;
}

/** Members and transformers that leave every optional field unset. No caller ever sets `acks` or `isolation_level`. */
export const bareCaller = {
  styles: writeStyles.filter(({ identity }) => identity === 'nothing'),
  maxAgeSeconds: undefined,
  habits: { omitsCorrelationIds: true },
} as const satisfies Partial<StubSeed>;

export function stubs(seed: number): StubsSeedPart {
  const random = seededRandom(seed ^ 0x57ab5);
  const isOrderly = seed % 2 === 0;
  const { network } = fleetSeed(seed);
  const sometimes = (rate: number): number => (isOrderly ? 0 : oneOf(random, [0, rate]));
  return {
    stubs: {
      partitions: oneOf(random, [2, 3]),
      backlog: isOrderly ? 3_000 : oneOf(random, [0, 0, 1_500]),
      styles: oneOf(random, [writeStyles, writeStyles, [oneOf(random, writeStyles)]]),
      writesMax: oneOf(random, [3, 8]),
      commitEvery: oneOf(random, [37, 90]),
      maxAgeSeconds: isOrderly ? oneOf(random, [undefined, 15]) : 15,
      callFaults: {
        discard: 0.02,
        abort: 0.05,
        stall: sometimes(0.01),
        reset: sometimes(0.03),
        refuse: isOrderly ? 0 : 0.01,
      },
      habits: {
        queuesResponses: !isOrderly && oneOf(random, [false, true]),
        omitsCorrelationIds: oneOf(random, [false, true]),
        subscribeDeadlineMs: oneOf(random, [undefined, isOrderly ? 12_000 : 4_000]),
        maxBytes: oneOf(random, [undefined, 50 * 2 ** 20]),
      },
      abandonRate: sometimes(0.03),
      hasOneEpochWriter: true,
      hasCrashes: !isOrderly,
      isOrderly,
      ...(seed % 4 === 0 && bareCaller),
    },
    faultsMs: isOrderly ? 20_000 : 30_000,
    sendEveryMs: 2_000,
    transactionalIds: 0,
    groupMembers: 0,
    groupPrograms: 0,
    upgrade: undefined,
    ...(isOrderly && { doubledRate: 0, network: { ...network, lossRate: 0, straggleRate: 0 } }),
  };
}
