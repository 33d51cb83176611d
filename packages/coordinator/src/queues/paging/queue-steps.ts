/**
 * Separates the methods of a queue that need their jobs in memory from those that do not. A broker's code gets only the `Safe`
 * types, so it can reach the others only through operations.ts, which loads the jobs first.
 */

import type { Results } from '../results/results.ts';
import type { JobIndex } from '../scheduling/job-index.ts';
import type { JobTable } from '../storage/job-table.ts';
import type { Job, JobPosition, NewJob, QueueMoment } from '../values.ts';

/** The methods that assert that their jobs are in memory. */
export interface QueueSteps {
  readonly table: JobTable;
  readonly index: JobIndex;
  readonly results: Results;
  add(fields: NewJob, wallMs?: () => number): Job | undefined;
  originalOf(fields: NewJob): Job | undefined;
  drop(partition: number, startOffset: number, endOffset: number): number;
  purge(partition: number, endOffset: number): void;
  retry(position: JobPosition, moment: QueueMoment): boolean;
  discard(position: JobPosition, keepsResult?: boolean): boolean;
  remove(position: JobPosition, moment: QueueMoment): boolean;
  cancel(fields: NewJob, endOffsets: readonly number[], share?: number): boolean;
}

/** The members of a table that work whether or not jobs are evicted. */
export type SafeTable = Omit<JobTable, 'get' | 'from' | 'add' | 'requirePage' | 'values'>;

/** The parts of a queue, each reduced to the members that work whether or not anything is evicted. */
export interface SafeParts {
  readonly table: SafeTable;
  readonly index: Omit<JobIndex, 'withId'>;
  readonly results: Omit<Results, 'get' | 'byId' | 'completed' | 'erase'>;
}
