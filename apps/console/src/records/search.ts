/** Which records the URL asks for, and how much of them a tab may hold. */
import type { QueryOptions, QueryRecord } from '@fleetmq/client/web';
import { Store } from '../state/store.ts';
import { expressionOf } from './filter.ts';

export interface Search {
  readonly topic: string;
  /** An expression or plain text. */
  readonly where: string;
  /** Empty for newest first, or `live` for the tail. `oldest`, an offset or an ISO 8601 time reads forward from there. */
  readonly from: string;
  /** Empty for all partitions. */
  readonly partition: string;
  readonly isUncommitted: boolean;
}

export const searchRuns: Store<number> = new Store(0);

/** Runs the search on the screen again, for example to show records that were just written. */
export function refreshRecords(): void {
  searchRuns.value++;
}

export function startKindOf(from: string): 'newest' | 'oldest' | 'offset' | 'time' {
  if (from === '') return 'newest';
  if (from === 'oldest') return from;
  return /^\d+$/.test(from) ? 'offset' : 'time';
}

/** Throws if the URL holds an invalid position or partition. */
export function queryOptionsOf({
  topic,
  where,
  from,
  partition,
  isUncommitted,
}: Search): Omit<QueryOptions, 'select' | 'groupBy' | 'windowMs'> {
  const kind = startKindOf(from);
  if (kind === 'time' && !(/^\d{4}-\d\d-\d\d/.test(from) && Date.parse(from) >= 0)) {
    throw new Error(`invalid position "${from}": expected oldest, an offset or an ISO 8601 time`);
  }
  if (!/^\d*$/.test(partition)) throw new Error(`invalid partition "${partition}": expected a number`);
  return {
    topic,
    where: expressionOf(where),
    partitions: partition === '' ? undefined : [Number(partition)],
    isolation: isUncommitted ? 'uncommitted' : 'committed',
    newestFirst: kind === 'newest',
    from: kind === 'offset' ? Number(from) : kind === 'time' ? new Date(from) : 'earliest',
  };
}

/** The most record data that a list keeps in memory. */
export const bytesMax: number = 64 * 1024 * 1024;

export function sizeOf({ keyBytes, valueBytes, headers }: QueryRecord): number {
  const headerBytes = headers.reduce((total, { key, value }) => total + key.length + value.length, 0);
  return (keyBytes?.length ?? 0) + (valueBytes?.length ?? 0) + headerBytes;
}
