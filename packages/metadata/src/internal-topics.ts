/**
 * The internal topics, which are compacted logs in which coordinators store their state. A group or transactional ID is
 * coordinated by the leader of the partition that it maps to. Brokers and gateways must agree on that mapping for as
 * long as the topic exists, so its partition count never changes.
 */
import { tableChecksum } from '@fleetmq/shared';

/** Consumer groups, by group id. */
export const groupsTopic = '__groups';
/** Producers with their transactions, by transactional id. */
export const transactionsTopic = '__transactions';

const encoder = new TextEncoder();

export function isInternalTopic(name: string): boolean {
  return name === groupsTopic || name === transactionsTopic;
}

/** The partition of an id: CRC-32 of its UTF-8, modulo the number of partitions. */
export function partitionOfId(id: string, partitionCount: number): number {
  return tableChecksum.crc32(encoder.encode(id)) % partitionCount;
}
