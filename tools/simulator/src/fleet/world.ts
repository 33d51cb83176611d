/** The state and addresses that all parts of a fleet run share. */
import { membersOf } from '../controllers/configurations.ts';
import type { Reference } from '../controllers/reference.ts';
import type { World } from '../controllers/world.ts';
import type { FleetSeed } from './seed.ts';

export interface FleetWorld extends World {
  readonly seed: FleetSeed;
  /** Set when the faults have ended. */
  isHealed?: boolean;
}

/** A controller's address is its ID. A broker's addresses are its ID plus `clientListener` or `internalListener`. */
export const clientListener = 100;
export const internalListener = 120;
export const gatewayAddress = 150;
/** Only Kafka clients, backends, stub callers, pages and trials use it. */
export const secondGatewayAddress = 151;
export const clientAddress = 200;

/** How late a call that got no response may still take effect. */
export const callsLastMs = 10_000;

/** The main topic of the workload. */
export const topicName = 't';

/** The topic to which group members write their output. */
export const outputName = 'out';

/** A topic that is created after the groups whose pattern matches it. */
export const lateName = 'late';

/** A topic that is repeatedly deleted and recreated. */
export const remadeName = 'again';

/** The main queue of the "queues" scenario. */
export const queueName = 'jobs';

/** The compacted topic of the "tables" scenario. */
export const tableName = 'counters';

/** A partition of a topic. */
export interface PartitionId {
  readonly topic: string;
  readonly partition: number;
}

/** The name of a partition in histories. */
export function partitionName({ topic, partition }: PartitionId): string {
  return `${topic}/${partition}`;
}

export const gatewayUrl: string = urlOf(gatewayAddress);

export function urlOf(address: number): string {
  return `http://node:${address}`;
}

/** The `controllers` setting of a broker or gateway that starts now. It has to discover any later members. */
export function configuredControllers({ configurations }: Pick<Reference, 'configurations'>): string {
  return membersOf(configurations.newest.confState)
    .map((id) => `node:${id}`)
    .join(',');
}

/** All addresses of one broker; it calls from the first. */
export function addressesOfBroker(id: number): readonly number[] {
  return [clientListener + id, internalListener + id];
}

/** The first client numbers of transactional producers and group members. Plain clients start at 1. */
export const firstTransactor = 20;
export const firstMember = 30;
export const firstProgram = 40;

/** All other clients. Each gets a unique number and address from its position here, so add new ones at the end. */
const others = [
  'changes',
  'remade topic: owner',
  'remade topic: writer',
  'remade topic: reader',
  'keyed caller',
  'late topic',
  'offset resets',
  'late topic: reader',
  'throttled moves',
  'move trial',
  'move trial: mover',
  'acl operator',
  'feeder',
  'guest: ann',
  'guest: bob',
  'guest: eve',
  'guest: browser',
  'kafka clients',
  'backup operator',
  'queue operator',
  'job producer',
  'worker 1',
  'worker 2',
  'worker 3',
  'counter 1',
  'counter 2',
  'counter 3',
  'job follower',
  'scheduler',
  'tiering operator',
  'old reader',
  'backends',
  'node backend',
  'client of two gateways',
  'prober',
  'queue trials',
  'room backend',
  'room moderator',
  'pages',
  'stub callers',
  'stub checker',
  'sibling producer',
] as const;
const firstOther = 60;

export function clientNumberOf(who: (typeof others)[number]): number {
  return firstOther + others.indexOf(who);
}

/** The addresses of all clients that generate the load. */
export function addressesOfClients({
  producers,
  consumers,
  transactionalIds,
  groupMembers,
  groupPrograms,
}: FleetSeed): readonly number[] {
  const plain = Array.from({ length: producers.length + consumers.length }, (_, index) => index + 1);
  const transactors = Array.from({ length: transactionalIds }, (_, index) => firstTransactor + index);
  const members = Array.from({ length: groupMembers }, (_, index) => firstMember + index);
  const programs = Array.from({ length: groupPrograms }, (_, index) => firstProgram + index);
  return [...plain, ...transactors, ...members, ...programs].map((number) => clientAddress + number);
}
