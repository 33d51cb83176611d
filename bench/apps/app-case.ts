/** What a case with its own cluster receives and returns. To add one, list it in a suite with `onCluster`. */
import type { FleetTarget } from '../targets/fleet.ts';
import type { Target } from '../targets/target.ts';
import type { WarmUpContext } from '../warm-up.ts';
import { plainWorkload, type Workload } from '../workload.ts';

export interface AppCase<Cluster extends Target = FleetTarget, Row = Comparison> {
  /** `--only` selects a case by this name. */
  readonly name: string;
  /** One or two sentences for the note under the table. */
  readonly method: string;
  /** Whether `prepare` includes the warm-up. Otherwise an extra first round is not counted. */
  readonly isWarm?: boolean;
  /**
   * Creates topics, records and other servers, and returns the function that measures one round. If it returns several,
   * each is a load that gets its own rounds.
   */
  prepare(context: AppContext<Cluster>): Promise<Round<Row> | Round<Row>[]>;
}

/** Measures each system once, and returns the same rows on every call. `round` counts from 0. */
export type Round<Row = Comparison> = (round: number) => Promise<readonly Row[]>;

export interface AppContext<Cluster extends Target = FleetTarget> extends WarmUpContext {
  /** A FleetMQ cluster that only this case uses. */
  readonly target: Cluster;
  /** An empty directory for other servers, on the same disk as the cluster's data. */
  readonly folder: string;
  /** Disposed of after the last round, before the cluster stops. */
  readonly stack: AsyncDisposableStack;
  readonly onPeer?: (name: string, version: string) => void;
}

/** Two figures from the same round. The suite reports `value / baseline`, or the ratios of the slices if there are any. */
export interface Comparison {
  readonly title: string;
  readonly unit: string;
  readonly value: number;
  readonly baseline: number;
  /** The figures of the round's alternating slices (slices.ts). Those with the same index form a pair. */
  readonly slices?: { readonly value: readonly number[]; readonly baseline: readonly number[] };
  /** Whether rounds may end while this row's interval is still wide. */
  readonly isSecondary?: boolean;
  /** Absent if the figure is only reported. */
  readonly target?: { readonly atLeast: number } | { readonly atMost: number };
  /** More figures of the two sides, which only the JSON results keep. */
  readonly details?: { readonly value: object; readonly baseline: object };
}

/** What a case writes unless it says otherwise. */
export const appWorkload: Workload = { ...plainWorkload, size: 100 };
