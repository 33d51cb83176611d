/** Runs the jobs of a SchemaChecker in a child process, which exists only while schemas are being checked. */
import { DomainError, type Logger, type Timers } from '@fleetmq/shared';
import { JobProcess } from '@fleetmq/shared/runtime/job-process';
import type { SchemaJobs } from './jobs.ts';

export interface ProcessCheckerOptions {
  readonly owner: 'broker' | 'controller' | 'gateway';
  /** Default: 512 MiB. */
  readonly heapBytes?: number;
  readonly timers: Timers;
  readonly logger: Logger;
}

/** Checks of records end after a short time slice, so only a single slow record reaches this deadline. */
const recordLimits = {
  deadlineMs: 5_000,
  code: 'SCHEMA_VIOLATION',
  subject: 'checking one record against the schema',
} as const;
const limits = {
  broker: recordLimits,
  gateway: recordLimits,
  controller: { deadlineMs: 20_000, code: 'INVALID_REQUEST', subject: 'checking the schema' },
} as const;

export function processChecker(options: ProcessCheckerOptions): JobProcess<SchemaJobs> {
  const { deadlineMs, code, subject } = limits[options.owner];
  const { heapBytes = 512 * 2 ** 20 } = options;
  return new JobProcess({
    ...options,
    name: 'schema checker',
    entry: new URL('./child.ts', import.meta.url),
    deadlineMs,
    heapBytes,
    // The record or schema may well be valid.
    isKillRetriable: true,
    onAborted(excess) {
      const amount = excess === 'time' ? `${deadlineMs} ms` : `${heapBytes} bytes of memory (see schemas.heap-bytes)`;
      return new DomainError(code, `${subject} took more than ${amount}`);
    },
  });
}
