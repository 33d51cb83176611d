/** Looks at the brokers' files, bypassing the code under test. */
import type { MemoryDisk } from '@fleetmq/log/testing';
import { toLatin1 } from '@fleetmq/shared';
import type { BrokerSeat } from '../broker-seat.ts';
import { recordsOf } from '../checks/committed.ts';
import { type Message, valuePattern } from './ledger.ts';
import { topics } from './seed.ts';

/** A log that was set aside stays as it is for an hour, or for an operator. */
const setAside = /^(strays|kept)\//;

export function indexFilesOn(memory: MemoryDisk): string[] {
  return memory.paths().filter((path) => path.endsWith('.keys'));
}

/** Counts the records that the replicas of the two tables no longer have. */
export function countCompacted(seats: readonly BrokerSeat[]): number {
  let count = 0;
  for (const { life, memory } of seats.filter(({ isDamaged }) => !isDamaged)) {
    for (const replica of life?.node?.partitions.all() ?? []) {
      const isTable = replica.topic === topics.members || replica.topic === topics.titles;
      if (isTable && replica.log !== undefined) count += replica.log.endOffset - [...recordsOf(memory, replica)].length;
    }
  }
  return count;
}

/** Describes a file of any kind that still has one of these messages. A damaged batch cannot be rewritten. */
export function findOnDisks(seats: readonly BrokerSeat[], messages: readonly Message[]): string | undefined {
  const values = new Set(messages.map(({ value }) => value));
  for (const { id, memory } of seats.filter(({ isDamaged }) => !isDamaged)) {
    for (const path of memory.paths().filter((each) => !setAside.test(each))) {
      const stored = toLatin1(memory.peek(path) as Uint8Array).match(valuePattern);
      const value = stored?.find((each) => values.has(each));
      if (value !== undefined) return `broker ${id} still has ${value} in ${path}`;
    }
  }
  return undefined;
}
