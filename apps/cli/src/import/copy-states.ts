/** The two state machines of a `PartitionCopy`. An event that a state's row does not list is a bug. */
import { assert } from '@fleetmq/shared';

/**
 * - `unsynced`: the stored end is unknown, so nothing is fetched or stored.
 * - `synced`: ranges are compared or appended.
 * - `outdated`: compaction has changed records that were copied, so the topic must be copied again. This state is final.
 */
export type CopyState = 'unsynced' | 'synced' | 'outdated';
type CopyEvent = 'sync' | 'invalidate' | 'mismatch';

/**
 * The comparison of a compacted partition's whole log. A hole is suspect if it may be a tombstone that was never copied.
 *
 * - `unneeded`: there has been no suspect hole.
 * - `running`: the stored records are being compared from the start.
 * - `passed`: they all matched, and there has been no suspect hole since.
 * - `due`: there has been another, so the comparison restarts when the copy has reached Kafka's end.
 */
export type FullComparison = 'unneeded' | 'running' | 'passed' | 'due';
type ComparisonEvent = 'start' | 'pass' | 'defer';

const copyTransitions: Record<CopyState, Partial<Record<CopyEvent, CopyState>>> = {
  // A range that was in flight during a failure can still turn out to differ.
  unsynced: { sync: 'synced', invalidate: 'unsynced', mismatch: 'outdated' },
  synced: { invalidate: 'unsynced', mismatch: 'outdated' },
  outdated: { invalidate: 'outdated' },
};

const comparisonTransitions: Record<FullComparison, Partial<Record<ComparisonEvent, FullComparison>>> = {
  unneeded: { start: 'running' },
  running: { pass: 'passed', defer: 'due' },
  passed: { defer: 'due' },
  due: { start: 'running', defer: 'due' },
};

export function nextCopyState(state: CopyState, event: CopyEvent): CopyState {
  const next = copyTransitions[state][event];
  assert(next !== undefined, `a copy that is ${state} cannot ${event}`);
  return next;
}

export function nextComparison(state: FullComparison, event: ComparisonEvent): FullComparison {
  const next = comparisonTransitions[state][event];
  assert(next !== undefined, `a full comparison that is ${state} cannot ${event}`);
  return next;
}
