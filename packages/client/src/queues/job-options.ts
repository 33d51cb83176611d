/** The options of new jobs, and their validation. */

import { DomainError, isTopicName, jobIdBytesMax } from '@fleetmq/shared';
import { longJobDelayMaxMs } from '@fleetmq/shared/internal';
import {
  type CheckMode,
  type CheckSettings,
  checkOptions,
  is,
  type Rule,
  type Rules,
  show,
} from '../options/check-options.ts';
import { warnOfIgnored } from '../options/ignored-keys.ts';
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
   * added, so that steady updates cannot delay it forever. Without `'replace'`, a strict client and the outbox refuse
   * this option, and other clients ignore it with a warning.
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
const addRules: Rules<Omit<AddOptions, 'checkDuplicate'>> = {
  transaction: is.objectWith('the transaction that producer.transaction() passes to its work', 'send'),
  signal: is.signal,
};
export const jobRules: Rules<Omit<JobOptions, keyof RunOptions | 'ifPending' | 'maxWaitMs'>> = {
  ...delayRules,
  key: is.anything,
  headers: is.anything,
  jobId: is.rule(
    `a string of 1 to ${jobIdBytesMax} bytes`,
    (value) => is.string.accepts(value) && value !== '' && encodeText(value as string).length <= jobIdBytesMax,
  ),
};
const laterJobRules = {
  ...runRules,
  ifPending: is.oneOf('keep', 'replace'),
  maxWaitMs: is.integer(0, longJobDelayMaxMs),
};
const laterAddRules = { checkDuplicate: is.boolean };
const laterRules = { ...laterJobRules, ...laterAddRules };
const oneJobRules = { ...jobRules, ...addRules };
const listedJobRules = { ...jobRules, value: is.anything };

export const queueSetting = 'it is a setting of the queue, so pass it to admin.queues.create() or configure()';
/** Mostly BullMQ's options, which would otherwise be ignored as the application's own keys. */
export const hints = {
  id: "use jobId, and pass the job's data as its value",
  deduplication: 'use jobId, with ifPending to keep or replace a waiting job',
  delay: 'use delayMs',
  repeat: 'use queue.schedule()',
};
export const advice = {
  condition: 'use jobId, which drops a duplicate',
  expiry: 'jobs do not expire, so check job.addedAtMs in the handler',
  timeout: "pass timeoutMs to queue.work() to limit a job's attempts, or a signal to limit this call",
};
const warnings = {
  removeOnComplete: `a jobId is remembered for deduplicationMs after its job has completed: ${queueSetting}, or use ifPending`,
  lifo: 'jobs start in the order in which they were added, so use priority',
  removeOnFail: `use keepDeadMs or keepDeadCount: ${queueSetting}`,
};
const added = ['ifPending', 'checkDuplicate', 'maxWaitMs'];
const demands = { role: 'write', advice } as const;
const nameAdvice = "it takes the job's value and then its options, but no name, so use add({ name, ...data }, options)";
const oneJobSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  demands,
  hints,
  warnings,
  added,
  otherNames: Object.keys(laterRules),
};
/** A text may be BullMQ's job name, and the options may then be the job's data. */
const textJobSettings: CheckSettings = { ...oneJobSettings, note: `; ${nameAdvice}` };
const listedJobSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  demands: { role: 'record', advice },
  otherNames: Object.keys(laterJobRules),
  hints: { ...hints, transaction: 'pass it in the second argument of addMany()' },
  warnings: { ...warnings, checkDuplicate: 'pass it in the second argument of addMany()' },
  added,
};
const listSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  demands,
  hints: {
    ...hints,
    ...Object.fromEntries(Object.keys({ ...jobRules, ...runRules }).map((name) => [name, 'put it in each job'])),
  },
  warnings: { ...warnings, ifPending: 'put it in each job', maxWaitMs: 'put it in each job' },
  added,
};

export function checkOneJob<Key>(
  mode: CheckMode,
  value: unknown,
  options: JobOptions<Key> & AddOptions,
): JobOptions<Key> & AddOptions {
  const settings = typeof value === 'string' ? textJobSettings : oneJobSettings;
  return checkOptions(mode, 'add()', options, withGiven(oneJobRules, laterRules, options), settings);
}

export function checkListedJob<Key, Value>(mode: CheckMode, job: NewJob<Key, Value>): NewJob<Key, Value> {
  return checkOptions(mode, 'addMany()', job, withGiven(listedJobRules, laterJobRules, job), listedJobSettings);
}

/** For a job that is stored now and added later, so unknown options are always refused. */
export function checkJobOptions(what: string, options: JobOptions): JobOptions {
  const rules = { ...jobRules, ...laterJobRules };
  const checked = checkOptions({ isStrict: true }, what, options, rules, { code: 'INVALID_REQUEST', hints });
  checkIfPending(checked);
  maxWaitOf({ isStrict: true }, checked);
  return checked;
}

export function checkIfPending({ ifPending, jobId }: Pick<JobOptions, 'ifPending' | 'jobId'>): void {
  if (ifPending !== undefined && jobId === undefined)
    throw new DomainError('INVALID_REQUEST', 'ifPending needs a jobId');
}

/** Before release 0.6.0, the name was free for the application, so a lenient client only warns where it does not apply. */
export function maxWaitOf(mode: CheckMode, { maxWaitMs, ifPending }: JobOptions<unknown>): number | undefined {
  if (maxWaitMs === undefined || ifPending === 'replace') return maxWaitMs;
  const advice = "needs ifPending: 'replace'";
  if (mode.isStrict) throw new DomainError('INVALID_REQUEST', `maxWaitMs ${advice}`);
  warnOfIgnored('add()', 'maxWaitMs', `it ${advice}`);
  return undefined;
}

export function checkList(mode: CheckMode, options: AddOptions): AddOptions {
  return checkOptions(mode, 'addMany()', options, withGiven(addRules, laterAddRules, options), listSettings);
}

/**
 * Adds the rules of the `later` options that are given. Releases before 0.5.0 ignored their names if they were inherited or
 * false, and any similar name, so those must stay unread.
 */
export function withGiven<Options extends object>(
  rules: object,
  later: Record<string, Rule>,
  options: Options,
): Rules<Options> {
  let all = rules;
  for (const name of Object.keys(Object(options))) {
    if (Object.hasOwn(later, name) && (options[name as keyof Options] !== false || name === 'checkDuplicate'))
      all = { ...all, [name]: later[name] };
  }
  return all as Rules<Options>;
}

/**
 * Catches BullMQ's `add(name, data, options)`, which would store only the name. Without the third argument, it looks
 * like a text job whose options include the application's own keys, so it only gets a warning.
 */
export function checkNameFirst(name: string, options: object, third: unknown): void {
  const ignored = Object.keys(options).find(
    (key) => !Object.hasOwn(oneJobRules, key) && !Object.hasOwn(laterRules, key),
  );
  if (typeof third === 'object' && third !== null && (ignored !== undefined || Object.keys(third).length > 0)) {
    throw new DomainError('INVALID_REQUEST', `add() would store only ${show(name)}: ${nameAdvice}`);
  }
  if (ignored !== undefined) warnOfIgnored('add()', ignored, nameAdvice);
}
