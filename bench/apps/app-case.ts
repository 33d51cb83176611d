/**
 * What a case of the `apps` or `requests` suite receives and returns. To add a case, export it and list it in the
 * suite's `suite.ts`.
 */
import type { FleetTarget } from '../targets/fleet.ts';
import type { Target } from '../targets/target.ts';
import type { WarmUpContext } from '../warm-up.ts';
import { plainWorkload, type Workload } from '../workload.ts';

export interface AppCase<Cluster extends Target = FleetTarget> {
  /** `--only` selects a case by this name. */
  readonly name: string;
  /** One or two sentences for the note under the table. */
  readonly method: string;
  /** The size of the case's cluster. Default 1. */
  readonly brokers?: number;
  /**
   * Creates topics, records and other servers, and returns the function that measures one round. `NotAvailable` skips
   * the case.
   */
  prepare(context: AppContext<Cluster>): Promise<Round>;
}

/** Returns the same comparisons, in the same order, on every call. The first call is a warm-up and is not counted. */
export type Round = () => Promise<readonly Comparison[]>;

export interface AppContext<Cluster extends Target = FleetTarget> extends WarmUpContext {
  /** A FleetMQ cluster that only this case uses. */
  readonly target: Cluster;
  /** An empty directory for other servers, on the same disk as the cluster's data. */
  readonly folder: string;
  /** Disposed of after the last round, before the cluster stops. */
  readonly stack: AsyncDisposableStack;
}

/** Two figures from the same round. The suite reports `value / baseline`. */
export interface Comparison {
  readonly title: string;
  readonly unit: string;
  readonly value: number;
  readonly baseline: number;
  /** Absent if the figure is only reported. */
  readonly target?: { readonly atLeast: number } | { readonly atMost: number };
  /** More figures of the two sides, which only the JSON results keep. */
  readonly details?: { readonly value: object; readonly baseline: object };
}

/** What a case writes unless it says otherwise. */
export const appWorkload: Workload = { ...plainWorkload, size: 100 };
