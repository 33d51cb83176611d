/** The state and addresses that all parts of a fleet run share. */
import { membersOf } from '../controllers/configurations.ts';
import type { Reference } from '../controllers/reference.ts';
import type { World } from '../controllers/world.ts';
import type { FleetSeed } from './seed.ts';

export interface FleetWorld extends World {
  readonly seed: FleetSeed;
}

/** Addresses: controllers have their ids, listeners of brokers begin here, each `clientListener` or `internalListener` and its id. */
export const clientListener = 100;
export const internalListener = 120;
export const gatewayAddress = 150;
/** Only Kafka clients use it. */
export const secondGatewayAddress = 151;
export const clientAddress = 200;

/** A call that nobody has heard the answer of may take effect so late. */
export const callsLastMs = 10_000;

/** Of the load. */
export const topicName = 't';

/** What members make of it. */
export const outputName = 'out';

/** It is made when groups are there already whose pattern it matches. */
export const lateName = 'late';

/** Deleted and made anew, again and again. */
export const remadeName = 'again';

/** The job queue of the "queues" scenario. */
export const queueName = 'jobs';

/** The compacted topic of the "tables" scenario. */
export const tableName = 'counters';

/** A partition of a topic. */
export interface PartitionId {
  readonly topic: string;
  readonly partition: number;
}

/** As histories name it. */
export function partitionName({ topic, partition }: PartitionId): string {
  return `${topic}/${partition}`;
}

export const gatewayUrl: string = urlOf(gatewayAddress);

export function urlOf(address: number): string {
  return `http://node:${address}`;
}

/** What a broker or gateway that starts now has configured: the controllers that are members. From then on it has to learn of others. */
export function configuredControllers({ configurations }: Pick<Reference, 'configurations'>): string {
  return membersOf(configurations.newest.confState)
    .map((id) => `node:${id}`)
    .join(',');
}

/** All addresses of one broker; it calls from the first. */
export function addressesOfBroker(id: number): readonly number[] {
  return [clientListener + id, internalListener + id];
}

/** Numbers of the clients that have transactions, or are members of a group; those of the others begin at 1. */
export const firstTransactor = 20;
export const firstMember = 30;
export const firstProgram = 40;

/** Who else has a client. Their numbers come from their places here, so that each has an address of its own; a new one goes to the end. */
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
] as const;
const firstOther = 60;

export function clientNumberOf(who: (typeof others)[number]): number {
  return firstOther + others.indexOf(who);
}

/** Of all clients that make the load. */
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
