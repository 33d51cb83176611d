/** The options of new jobs, and their validation. */

import { DomainError, isTopicName, jobIdBytesMax, longJobDelayMaxMs } from '@fleetmq/shared';
import { type CheckSettings, checkOptions, is, type Rule, type Rules, show } from '../options/check-options.ts';
import type { Receipt } from '../producer/receipts.ts';
import type { HeaderInput } from '../producer/record.ts';
import type { Transaction } from '../transactions/transactional.ts';
import { encodeText } from '../values/serde.ts';
import { delayRules, type JobDelay } from './job.ts';
import { type RunOptions, runRules } from './run-options.ts';

export interface JobOptions<Key = string> extends JobDelay, RunOptions {
  /**
   * Jobs with the same key run one at a time and in order. Default: no key. A shared key does not make one job depend
   * on the success of another.
   *
   * @see docs/using/queues.md#order
   */
  readonly key?: Key | null | undefined;
  /**
   * 1 to 200 bytes. The queue drops the job if an unfinished one has the same ID, or one that completed within
   * `queue.deduplication.ms`. `add` still resolves, and `checkDuplicate` tells you. IDs that start with
   * `fleetmq-schedule:` are reserved.
   *
   * If the queue has `keepResultsMs`, you can use a duplicate's receipt to look up the original job and its result.
   *
   * When a job is cancelled, drained or discarded, or expires, its ID becomes free only for jobs that are added
   * afterward. A duplicate that is already in the backlog never runs, unless you delete the original's record yourself
   * or lower `deduplicationMs`.
   */
  readonly jobId?: string | undefined;
  /**
   * With a `jobId`: only a job with that ID that is waiting, delayed or in its backoff conflicts with this one. `keep`
   * drops this job, and `replace` cancels that one, which together with a delay debounces.
   *
   * - If the ID belongs to a running, dead or completed job, the new job is added and takes over the ID. The old job
   *   stays, and you can still find it by its receipt.
   * - A job that has been replaced counts as cancelled. If it was running, it may finish, but is cancelled instead of
   *   being retried. If it was dead, `admin.queues.retry` skips it.
   * - In a queue with several partitions, jobs that share an ID keep their order if they have the same key, or no key.
   *   A Kafka producer must give them a key.
   */
  readonly ifPending?: 'keep' | 'replace' | undefined;
  /**
   * With `ifPending: 'replace'`: the job is due at most this long after the first of the jobs that it replaces was
   * added, so that steady updates cannot delay it forever. Without `'replace'`, this option is refused.
   */
  readonly maxWaitMs?: number | undefined;
  /** The job's own headers, as for any record. */
  readonly headers?: HeaderInput | undefined;
}

/** One job of `addMany`. */
export interface NewJob<Key = string, Value = unknown> extends JobOptions<Key> {
  readonly value: Value;
}

export interface AddOptions {
  /**
   * Adds the job if this transaction commits. The queue's codecs apply, not those of the transaction's producer. A
   * delay counts from the append, not from the commit. While the transaction is open, the later jobs in its partition
   * cannot start, and count as waiting.
   */
  readonly transaction?: Pick<Transaction<never, never>, 'send'> | undefined;
  /** Makes the call reject with CANCELLED. Unless it had aborted before the call, the job may still be added. */
  readonly signal?: AbortSignal | undefined;
  /**
   * Sets the receipt's `isDuplicate`. It takes another call for each job with a `jobId`, and needs READ on the queue.
   * If only that call fails, the error says that the job was added. You cannot use this option in a transaction.
   */
  readonly checkDuplicate?: boolean | undefined;
}

export interface JobReceipt extends Receipt {
  /** With `checkDuplicate`: whether the job is dropped because of an earlier one with its `jobId`. */
  readonly isDuplicate?: boolean;
}

export const queueNameRule: Rule = is.rule(
  'a valid queue name',
  (value) => typeof value === 'string' && isTopicName(value),
);
const addRules: Rules<AddOptions> = {
  transaction: is.objectWith('the transaction that producer.transaction() passes to its work', 'send'),
  signal: is.signal,
  checkDuplicate: is.boolean,
};
export const jobRules: Rules<JobOptions> = {
  ...delayRules,
  key: is.anything,
  headers: is.anything,
  jobId: is.rule(
    `a string of 1 to ${jobIdBytesMax} bytes`,
    (value) => is.string.accepts(value) && value !== '' && encodeText(value as string).length <= jobIdBytesMax,
  ),
  ...runRules,
  ifPending: is.oneOf('keep', 'replace'),
  maxWaitMs: is.integer(0, longJobDelayMaxMs),
};
const oneJobRules = { ...jobRules, ...addRules };
const listedJobRules = { ...jobRules, value: is.anything };

export const queueSetting = 'it is a setting of the queue, so pass it to admin.queues.create() or configure()';
/** Mostly for BullMQ's options. */
export const hints = {
  id: "use jobId, and pass the job's data as its value",
  deduplication: 'use jobId, with ifPending to keep or replace a waiting job',
  delay: 'use delayMs',
  startAfter: 'use delayMs or at',
  singletonKey: 'use jobId',
  repeat: 'use queue.schedule()',
  ttl: 'jobs do not expire, so check job.addedAtMs in the handler',
  timeoutMs: "pass it to queue.work() to limit a job's attempts, or a signal to limit this call",
  removeOnComplete: `a jobId is remembered for deduplicationMs after its job has completed: ${queueSetting}, or use ifPending`,
  lifo: 'jobs start in the order in which they were added, so use priority',
  removeOnFail: `use keepDeadMs or keepDeadCount: ${queueSetting}`,
};
const nameAdvice = "it takes the job's value and then its options, but no name, so use add({ name, ...data }, options)";
const oneJobSettings: CheckSettings = { code: 'INVALID_REQUEST', hints };
/** A text may be BullMQ's job name, and the options may then be the job's data. */
const textJobSettings: CheckSettings = { ...oneJobSettings, note: `; ${nameAdvice}` };
const secondArgument = 'pass it in the second argument of addMany()';
const listedJobSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  hints: { ...hints, transaction: secondArgument, checkDuplicate: secondArgument },
};
const listSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  hints: { ...hints, ...Object.fromEntries(Object.keys(jobRules).map((name) => [name, 'put it in each job'])) },
};

export function checkOneJob<Key>(value: unknown, options: JobOptions<Key> & AddOptions): JobOptions<Key> & AddOptions {
  const settings = typeof value === 'string' ? textJobSettings : oneJobSettings;
  return checkOptions('add()', options, oneJobRules, settings);
}

export function checkListedJob<Key, Value>(job: NewJob<Key, Value>): NewJob<Key, Value> {
  return checkOptions('addMany()', job, listedJobRules, listedJobSettings);
}

/** For a job that is stored now and added later. */
export function checkJobOptions(what: string, options: JobOptions): JobOptions {
  const checked = checkOptions(what, options, jobRules, oneJobSettings);
  checkIfPending(checked);
  maxWaitOf(checked);
  return checked;
}

export function checkIfPending({ ifPending, jobId }: Pick<JobOptions, 'ifPending' | 'jobId'>): void {
  if (ifPending !== undefined && jobId === undefined)
    throw new DomainError('INVALID_REQUEST', 'ifPending needs a jobId');
}

export function maxWaitOf({ maxWaitMs, ifPending }: JobOptions<unknown>): number | undefined {
  if (maxWaitMs === undefined || ifPending === 'replace') return maxWaitMs;
  throw new DomainError('INVALID_REQUEST', "maxWaitMs needs ifPending: 'replace'");
}

export function checkList(options: AddOptions): AddOptions {
  return checkOptions('addMany()', options, addRules, listSettings);
}

/** Catches BullMQ's `add(name, {}, options)`, which would store only the name. Data with a field fails as unknown options. */
export function checkNameFirst(name: string, third: unknown): void {
  if (typeof third !== 'object' || third === null || Object.keys(third).length === 0) return;
  throw new DomainError('INVALID_REQUEST', `add() would store only ${show(name)}: ${nameAdvice}`);
}
