/**
 * The internal topics, which are compacted logs in which coordinators store their state. A group, transactional ID or
 * queue is coordinated by the leader of the partition that it maps to. Brokers and gateways must agree on that mapping
 * for as long as the topic exists, so its partition count never changes.
 */
import { queuesTopic, tableChecksum } from '@fleetmq/shared';

/** Stores consumer groups, partitioned by group ID. */
export const groupsTopic = '__groups';
/** Stores producers and their transactions, partitioned by transactional ID. */
export const transactionsTopic = '__transactions';

const encoder = new TextEncoder();

export function isInternalTopic(name: string): boolean {
  return name === groupsTopic || name === transactionsTopic || name === queuesTopic;
}

/** Maps an ID to a partition: the CRC-32 of its UTF-8 bytes, modulo the partition count. */
export function partitionOfId(id: string, partitionCount: number): number {
  return tableChecksum.crc32(encoder.encode(id)) % partitionCount;
}
