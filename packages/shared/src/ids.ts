/**
 * Branded identifiers. Offsets, terms and epochs are safe integers with distinct types, so that they cannot be
 * confused. 64-bit wire values are converted to them in exactly one place: `toOffset` and its siblings.
 */
import { DomainError } from './errors/errors.ts';

declare const brand: unique symbol;
type Branded<Base, Name extends string> = Base & { readonly [brand]: Name };

/** Position of a record in its partition: 0, 1, 2 ... A safe integer. */
export type Offset = Branded<number, 'Offset'>;
/** Raft term of the controllers. */
export type Term = Branded<number, 'Term'>;
/** Index of an entry in the controllers' Raft log; the first entry has index 1. */
export type LogIndex = Branded<number, 'LogIndex'>;
/** Increases by one with each new leader of a partition. */
export type LeaderEpoch = Branded<number, 'LeaderEpoch'>;
/** Increases with each registration of a broker, and so distinguishes its incarnations. */
export type BrokerEpoch = Branded<number, 'BrokerEpoch'>;
/** Increases with each change to a partition's leader, replicas or in-sync replicas. */
export type PartitionEpoch = Branded<number, 'PartitionEpoch'>;
/** Number of a broker: 1 to 2^31-1. 0 means "no broker". */
export type BrokerId = Branded<number, 'BrokerId'>;
/** Number of a partition in its topic, from 0. */
export type PartitionId = Branded<number, 'PartitionId'>;
/** A topic's random ID (32 hexadecimal digits). A topic that is recreated under the same name gets a new one. */
export type TopicId = Branded<string, 'TopicId'>;
/** Version of the metadata image: the Raft index of the last command that it contains. */
export type MetadataVersion = Branded<number, 'MetadataVersion'>;

/** Starts the IDs of the groups in which gateways keep the checkpoints of bulk loads. */
export const loadGroupPrefix = '__load.';

/** Throws OFFSET_OUT_OF_RANGE unless the value is a non-negative safe integer. */
export function toOffset(value: bigint | number): Offset {
  const offset = Number(value);
  if (!Number.isSafeInteger(offset) || offset < 0) {
    throw new DomainError('OFFSET_OUT_OF_RANGE', `offset ${value} is outside 0..2^53-1`);
  }
  return offset as Offset;
}

/** Validates an integer from 0 to 2^53-1 and brands it. `what` names the value in the error message. */
export function toSafeInteger<Id extends number>(value: bigint | number, what: string): Id {
  const integer = Number(value);
  if (!Number.isSafeInteger(integer) || integer < 0) {
    throw new DomainError('INVALID_REQUEST', `${what} ${value} is outside 0..2^53-1`);
  }
  return integer as Id;
}

/** A topic and the number of one of its partitions. */
export interface TopicPartition {
  readonly topic: string;
  readonly partition: PartitionId;
}

/** `orders-3`, for log lines, errors and map keys; unambiguous, since the part after the last dash is the number. */
export function formatTopicPartition(topic: string, partition: number): string {
  return `${topic}-${partition}`;
}

/** Whether the caller's topic was deleted and recreated. `knownId` is empty if the caller knows only the name. */
export function isReplaced(knownId: string, topicId: string): boolean {
  return knownId !== '' && knownId !== topicId;
}

/**
 * Throws TOPIC_NOT_FOUND if the topic was recreated, because the old topic's offsets are meaningless in the new one.
 */
export function assertSameTopic(topic: string, knownId: string, topicId: string): void {
  if (isReplaced(knownId, topicId)) throw topicReplaced(topic);
}

export function topicReplaced(topic: string): DomainError {
  return new DomainError('TOPIC_NOT_FOUND', `topic ${topic} was deleted and recreated: start again in the new topic`);
}

const TOPIC_NAME = /^[A-Za-z0-9._-]{1,249}$/;

/** The internal topic of the queue coordinators. The tilde means that no user's topic can ever have had this name. */
export const queuesTopic = '__queues~state';

/** A topic name has 1 to 249 letters, digits, dots, underscores or dashes, and is neither `.` nor `..`. */
export function isTopicName(name: string): boolean {
  return (TOPIC_NAME.test(name) && name !== '.' && name !== '..') || name === queuesTopic;
}
