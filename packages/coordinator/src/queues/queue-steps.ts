/** The methods of a queue that assert that their jobs are in memory. A broker reaches them only through operations.ts. */
import type { JobIndex } from './job-index.ts';
import type { JobTable } from './job-table.ts';
import type { Results } from './results.ts';
import type { Job, JobPosition, NewJob, QueueMoment } from './values.ts';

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

/** What can be used of a table whatever is evicted. */
export type SafeTable = Omit<JobTable, 'get' | 'from' | 'add' | 'requirePage' | 'values'>;

/** Likewise, of a queue's parts. */
export interface SafeParts {
  readonly table: SafeTable;
  readonly index: Omit<JobIndex, 'withId'>;
  readonly results: Omit<Results, 'get' | 'byId' | 'completed' | 'erase'>;
}
