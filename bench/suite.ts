/** The options that every suite receives. */
export interface SuiteOptions {
  /** The suite's own directory on a disk, which is deleted afterwards. */
  readonly folder: string;
  readonly runs: number;
  /** Multiplies the size of each workload. The full size is 1. */
  readonly scale: number;
  /** Whether suites such as `data` and `peers` start with a calibration round. */
  readonly calibrates: boolean;
  /** The directory for results. */
  readonly out: string;
  /** The directory for charts. */
  readonly plots: string;
  /** The directory below which the `plots` suite writes README.md and docs/benchmarks.md. */
  readonly pages: string;
  /** The parts or cases to run. If empty, all of them run. */
  readonly only: readonly string[];
  /** In the `apps` and `requests` suites, added to NODE_OPTIONS for FleetMQ's servers only. */
  readonly serverNodeOptions: string;
  /** For the `ci` suite: saves this run's figures as the new committed ratios. */
  readonly update: boolean;
}
