/** What a conformance suite is. Each file in `suites/` exports one as `suite`, and its file name selects it. */
import type { TestFleet, TestFleetOptions } from '@fleetmq/testkit';

export interface Suite {
  /** The first column of the table in the docs: the client and its version. */
  readonly client: string;
  /** The second column: what the suite does. */
  readonly covers: string;
  /** Installs what it needs and runs its checks. If it throws or runs no check, that counts as one failure. */
  run(context: SuiteContext): Promise<void>;
}

export interface SuiteContext {
  /** An empty directory, which is kept if the suite fails. */
  readonly directory: string;
  /** For a seeded suite: `--seed` replays one seed, and `--minutes` runs fresh ones for that long. */
  readonly options: { readonly seed?: number; readonly minutes?: number };
  /**
   * Starts a cluster of real processes, by default with one controller and one broker. `address` is its `host:port` for
   * Kafka clients. The cluster stops when the suite ends.
   */
  startCluster(options?: TestFleetOptions): Promise<{ fleet: TestFleet; address: string }>;
  /** Counts one test, which fails if `body` throws. The suite continues either way. */
  check(name: string, body: () => unknown): Promise<void>;
  /** Counts tests that an outside runner has passed, and that are too many to list. */
  countPassed(count: number, description: string): void;
  /** Counts a test that is not run, because it needs something that FleetMQ leaves out. */
  skip(name: string, reason: string): void;
}
