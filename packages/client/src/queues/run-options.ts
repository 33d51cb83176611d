/** The options that change how one job runs: their validation, their headers, and what they need of the cluster. */
import type { RecordHeader } from '@fleetmq/record';
import {
  DomainError,
  jobAttemptsHeader,
  jobAttemptsMax,
  jobBackoffHeader,
  jobDelayMaxMs,
  jobIfPendingHeader,
  jobMaxWaitHeader,
  jobPriorityHeader,
  jobPriorityLevelsMax,
} from '@fleetmq/shared';
import { is, type Rules } from '../options/check-options.ts';
import type { JobCheck } from '../producer/record.ts';
import { encodeText } from '../values/serde.ts';

export interface RunOptions {
  /** From 1, which runs first, to the queue's `priorityLevels`, which is the default. */
  readonly priority?: number | undefined;
  /** How many times the job may fail before it is dead. Default: the queue's `attempts`. */
  readonly attempts?: number | undefined;
  /**
   * The delay before a retry. A number is a fixed delay in milliseconds, and `{ type: 'exponential', delayMs }` doubles
   * up to the queue's `maxBackoffMs`. Default: the queue's `backoffMs`.
   */
  readonly backoff?: number | Backoff | undefined;
}

/** `delay` is another name for `delayMs`. */
type Backoff = { readonly type: 'fixed' | 'exponential' } & ({ readonly delayMs: number } | { readonly delay: number });

const delayRule = is.integer(0, jobDelayMaxMs);

export const runRules: Rules<RunOptions> = {
  priority: is.integer(1, jobPriorityLevelsMax),
  attempts: is.integer(1, jobAttemptsMax),
  backoff: is.rule(
    `whole milliseconds up to 30 days, or just { type: 'fixed' or 'exponential', delayMs } (jitter is an option of work())`,
    (value) => {
      if (typeof value === 'number') return delayRule.accepts(value);
      const { type, delayMs, delay } = Object(value);
      const isKnown = is.oneOf('fixed', 'exponential').accepts(type) && Object.keys(value as object).length === 2;
      return isKnown && delayRule.accepts(delayMs ?? delay);
    },
  ),
};

export function runHeadersOf(
  { priority, attempts, backoff }: RunOptions,
  ifPending?: string,
  maxWaitMs?: number,
): RecordHeader[] {
  const headers: RecordHeader[] = [];
  const add = (key: string, value: string | number): unknown => headers.push({ key, value: encodeText(String(value)) });
  if (priority !== undefined) add(jobPriorityHeader, priority);
  if (attempts !== undefined) add(jobAttemptsHeader, attempts);
  if (typeof backoff === 'number') add(jobBackoffHeader, `fixed:${backoff}`);
  else if (backoff) add(jobBackoffHeader, `${backoff.type}:${'delayMs' in backoff ? backoff.delayMs : backoff.delay}`);
  if (ifPending !== undefined) add(jobIfPendingHeader, ifPending);
  if (maxWaitMs !== undefined) add(jobMaxWaitHeader, maxWaitMs);
  return headers;
}

/** Release 0.9.0 would ignore the headers at a low feature level, so a job that has any is then refused before it is sent. */
export function checkFor({ priority }: RunOptions): JobCheck {
  return ({ name, priorityLevels }) => {
    if (priorityLevels === undefined)
      return new DomainError(
        'UNSUPPORTED_VERSION',
        'the options of jobs need a higher level: run "fleetmq cluster upgrade"',
      );
    if (priority === undefined || (priority <= priorityLevels && priorityLevels > 1)) return undefined;
    const has = priorityLevels > 1 ? `only ${priorityLevels} levels` : 'no priorities';
    const advice = `raise its priorityLevels with admin.queues.configure()`;
    return new DomainError('INVALID_REQUEST', `priority is ${priority}, but the queue ${name} has ${has}: ${advice}`);
  };
}
