/** Turns a fleet seed into one of the "rooms" scenario. */
import { KeyIndex } from '@fleetmq/log';
import { seededRandom } from '@fleetmq/shared';
import { method } from '../../mutants/mutant.ts';
import { oneOf } from '../operations.ts';
import { type FleetSeedPart, fleetSeed, unchanged } from '../seed.ts';

/** What the second gateway is left with for most of the fault phase. */
export type Outage = 'stale-leader' | 'no-brokers';

export interface RoomSeed {
  readonly partitions: number;
  readonly outage: Outage;
  /** Without them, one broker leads all partitions at first, and nothing ends the outage early. */
  readonly hasRandomFaults: boolean;
}

export interface RoomsSeedPart extends FleetSeedPart {
  readonly rooms: RoomSeed;
}

export const topics = { messages: 'messages', titles: 'titles', members: 'members' } as const;

/** Some names are prefixes of others. Visitors are always in the lobby, never in the office, and sometimes in the rest. */
export const visitors: readonly string[] = ['ann', 'anna'];
export const changingRooms: readonly string[] = ['a', 'ab', 'b', 'off'];
export const lobby = 'lobby';
export const allRooms: readonly string[] = [lobby, 'office', ...changingRooms];
/** This subject is always in every room. */
export const staff = 'staff';

export function rooms(seed: number): RoomsSeedPart {
  const random = seededRandom(seed ^ 0x600d5);
  const hasRandomFaults = seed % 3 !== 0;
  const { network } = fleetSeed(seed);
  return {
    ...unchanged,
    rooms: {
      partitions: oneOf(random, [1, 2]),
      outage: seed % 2 === 0 ? 'no-brokers' : 'stale-leader',
      hasRandomFaults,
    },
    securityMode: 'secured',
    faultsMs: 30_000,
    partitions: 1,
    sendEveryMs: 2_000,
    transactionalIds: 0,
    groupMembers: 0,
    groupPrograms: 0,
    upgrade: undefined,
    ...(!hasRandomFaults && {
      replicationFactor: 3,
      minInsyncReplicas: 2,
      network: { ...network, lossRate: 0, straggleRate: 0 },
    }),
  };
}

/** Makes a few records fill a page or a file of the key index, for which the product has no settings. */
export function shrinkKeyIndexes(seed: RoomSeed | undefined): Disposable | undefined {
  if (seed === undefined) return undefined;
  const limits = { pageBytes: 128, cacheBytes: 1_024, tailBytes: 1_024, scanEntries: 16, largeFrameBytes: 256 };
  const undo = method(KeyIndex.prototype, 'prepare').withArguments((args, index) => {
    Object.assign(index.resources.limits, limits);
    return args;
  });
  return { [Symbol.dispose]: undo };
}
