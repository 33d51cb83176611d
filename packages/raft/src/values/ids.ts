/** Node IDs, terms and indexes. For each of them, 0 means none. */
import type { LogIndex, Term } from '@fleetmq/shared';

/** The ID of a Raft node, which is a safe integer of 1 or more. */
export type NodeId = number;

/** Stands for the absence of a leader, vote or transfer target. */
export const noNode: NodeId = 0;
export const noTerm: Term = 0 as Term;
export const noIndex: LogIndex = 0 as LogIndex;

/** The core addresses the host's write queue by this reserved ID. */
export const appendThread: NodeId = Number.MAX_SAFE_INTEGER;
/** Likewise for the host's queue of entries to apply. */
export const applyThread: NodeId = Number.MAX_SAFE_INTEGER - 1;

/** Returns each ID once, in ascending order. */
export function sortedIds(...lists: readonly Iterable<NodeId>[]): NodeId[] {
  const ids = new Set(lists.flatMap((list) => [...list]));
  return [...ids].sort((left, right) => left - right);
}

/** Returns `index + count`, where `count` may be negative. */
export function shift(index: LogIndex, count: number): LogIndex {
  return (index + count) as LogIndex;
}

export function lowerIndex(left: LogIndex, right: LogIndex): LogIndex {
  return Math.min(left, right) as LogIndex;
}

export function higherIndex(left: LogIndex, right: LogIndex): LogIndex {
  return Math.max(left, right) as LogIndex;
}
