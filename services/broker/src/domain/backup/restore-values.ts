/**
 * The inputs and outputs of `RestoreMachine`. A restore creates its topics closed to clients, and opens them once they
 * are filled.
 */
import type { Problem } from './problem-set.ts';

/** The parts of a stored plan that affect the order of a restore's actions. */
export interface PlanOutline {
  readonly topicNames: readonly string[];
  readonly totalOffsets: number;
  /** The offsets that the planner found missing from the backup. */
  readonly problems: readonly Problem[];
}

/** The finished steps of a restore, which are stored beside its plan. See `RestoreRecord` in archive.proto. */
export interface StepRecord {
  readonly partial: boolean;
  readonly createdVersion: number;
  readonly copied: boolean;
  readonly skipped: readonly Problem[];
  readonly revision: number;
}

/** What the coordinator's copy of the cluster's metadata currently says about one restore. */
export interface ClusterView {
  readonly version: number;
  /** The names of all topics in the cluster. */
  readonly topicNames: ReadonlySet<string>;
  /** The partitions of the topics that this restore has created and not yet opened. A name looks like "orders-0". */
  readonly closedPartitions: readonly { readonly key: string; readonly name: string }[];
  /** The number of offsets that tiered topics still read from the backup, because they have no copy of their own yet. */
  readonly borrowedOffsets: number;
  /** The name of a partition that has borrowed offsets, but no leader to copy them. */
  readonly leaderlessBorrower: string | undefined;
  /** Whether a topic is marked as opened by this restore. Releases before 0.5.0 set no such mark. */
  readonly isMarkedRestored: boolean;
}

/** One broker's response to a poll. */
export interface BrokerReport {
  /** The closed partitions that the broker leads. */
  readonly partitions: readonly { readonly key: string; readonly restoredOffsets: number; readonly done: boolean }[];
  readonly problems: readonly Problem[];
  /** The error that the broker is retrying, or the reason why it did not respond. It is empty if nothing has failed. */
  readonly retrying: string;
}

/** Changes the `StepRecord`, and stores it on the brokers in service. `kind` names the reason for the change. */
export interface SaveAction {
  readonly kind: 'save-start' | 'save-created' | 'save-skipped' | 'save-copied' | 'save-cancelled';
  readonly change: Partial<StepRecord>;
}

/** Asks every broker in service to fill the partitions that it leads, and to report its progress. */
export interface PollAction {
  readonly kind: 'poll';
  /** Whether the leaders skip the offsets that the backup has lost. */
  readonly partial: boolean;
  /** Whether the leaders read the missing objects again. */
  readonly retry: boolean;
}

/** Every action is safe to repeat, on the same coordinator or on another one. */
export type RestoreAction =
  | SaveAction
  | PollAction
  /** Restores the cluster's settings and security entries, and then creates the plan's first topic, closed. */
  | { readonly kind: 'create-first-topic' }
  /** Creates those topics of the plan that do not exist yet, closed. */
  | { readonly kind: 'create-topics' }
  /** Sends the groups' offsets and the queues' state to their coordinators. */
  | { readonly kind: 'store-offsets' }
  /** Opens all closed topics of the restore with one controller command. */
  | { readonly kind: 'open-topics' }
  /** Waits until this cluster's own backup has a complete restore point of the current state. */
  | { readonly kind: 'back-up' };

/**
 * Ends a cycle. After `wait`, a later cycle continues the restore. `finished` means that this cycle has completed the
 * restore, and `idle` means that nothing was left to do, because it was cancelled or had been completed before.
 */
export type CycleEnd = { readonly kind: 'wait' } | { readonly kind: 'finished' } | { readonly kind: 'idle' };

export type RestoreEvent =
  | { readonly kind: 'cycle-started' }
  | { readonly kind: 'performed'; readonly action: Exclude<RestoreAction, PollAction> }
  | { readonly kind: 'polled'; readonly action: PollAction; readonly reports: readonly BrokerReport[] }
  /** An action has failed, which ends the cycle. It may or may not have taken effect. */
  | { readonly kind: 'failed'; readonly reason: string };

export interface RestoreStatus {
  /** A blocked restore waits for an operator, because objects are missing or corrupt. */
  readonly state: 'inactive' | 'running' | 'blocked' | 'done';
  readonly topicsOpen: boolean;
  readonly totalOffsets: number;
  readonly restoredOffsets: number;
  readonly problems: readonly Problem[];
  readonly retrying: string;
}
