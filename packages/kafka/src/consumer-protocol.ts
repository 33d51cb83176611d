/**
 * Reads the subscriptions and assignments of groups whose protocol type is "consumer". The coordinator passes these on
 * as opaque bytes; their content serves only to describe a group and to keep the offsets of its topics.
 *
 * Each starts with a 2-byte version, and later versions only append fields, so version 0 can read them all.
 */
import { concatBytes, isDomainError, isTopicName, type TopicPartitionName } from '@fleetmq/shared';
import { ConsumerProtocolAssignment, ConsumerProtocolSubscription } from '../gen/messages.ts';
import { Decoder } from './decode.ts';
import { Encoder } from './encode.ts';
import type { RequestBudget } from './request-budget.ts';
import type { Init, Message } from './schema.ts';

export const consumerProtocolType = 'consumer';
const versionZero = new Uint8Array(2);
/** What a malformed payload costs, however short it is: an error with its stack trace. */
const errorBytes = 2_048;

/** Returns no topics if the bytes are not a subscription. */
export function subscribedTopics(subscription: Uint8Array, budget?: RequestBudget): string[] {
  return decode(ConsumerProtocolSubscription, subscription, budget)?.topics.filter(isTopicName) ?? [];
}

/** Returns no partitions if the bytes are not an assignment. */
export function assignedPartitions(assignment: Uint8Array, budget?: RequestBudget): TopicPartitionName[] {
  const topics = decode(ConsumerProtocolAssignment, assignment, budget)?.assignedPartitions ?? [];
  // Each entry of the result repeats its topic's name when it is sent to the coordinator.
  for (const { topic, partitions } of topics) budget?.spend(topic.length * partitions.length);
  return topics
    .flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })))
    .filter(({ topic, partition }) => isTopicName(topic) && partition >= 0);
}

export function encodeSubscription(topics: readonly string[]): Uint8Array {
  return encode(ConsumerProtocolSubscription, { topics });
}

export function encodeAssignment(assignment: readonly TopicPartitionName[]): Uint8Array {
  const assignedPartitions = [...Map.groupBy(assignment, ({ topic }) => topic)].map(([topic, entries]) => {
    return { topic, partitions: entries.map(({ partition }) => partition) };
  });
  return encode(ConsumerProtocolAssignment, { assignedPartitions });
}

function decode<Value>(message: Message<Value>, bytes: Uint8Array, budget?: RequestBudget): Value | undefined {
  try {
    return new Decoder(bytes.subarray(versionZero.length), budget).message(message, 0);
  } catch (error) {
    if (!isDomainError(error)) throw error;
    budget?.spend(errorBytes);
    return undefined;
  }
}

function encode<Value>(message: Message<Value>, value: Init<Value>): Uint8Array {
  return concatBytes([versionZero, ...new Encoder().message(message, 0, value).finish()]);
}
