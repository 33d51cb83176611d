/** The options of new jobs, and their validation. */
import { DomainError, jobIdBytesMax } from '@fleetmq/shared';
import { type CheckMode, type CheckSettings, checkOptions, is, type Rules, show } from '../options/check-options.ts';
import { warnOfIgnored } from '../options/ignored-keys.ts';
import type { HeaderInput } from '../producer/record.ts';
import type { Transaction } from '../transaction/transactional.ts';
import { encodeText } from '../values/serde.ts';
import { delayRules, type JobDelay } from './job.ts';

export interface JobOptions<Key = string> extends JobDelay {
  /** Jobs with the same key run one at a time and in order. Default: no key. */
  readonly key?: Key | null | undefined;
  /**
   * 1 to 200 bytes. The queue drops the job if an unfinished one has the same ID, or one that completed within
   * `queue.deduplication.ms`. `add` still resolves.
   */
  readonly jobId?: string | undefined;
  readonly headers?: HeaderInput | undefined;
}

/** One job of `addMany`. */
export interface NewJob<Key = string, Value = unknown> extends JobOptions<Key> {
  readonly value: Value;
}

export interface AddOptions {
  /** Adds the job if this transaction commits. The queue's codecs apply, not those of the transaction's producer. */
  readonly transaction?: Pick<Transaction<never, never>, 'send'> | undefined;
  /** Makes the call reject with CANCELLED. Unless it had aborted before the call, the job may still be added. */
  readonly signal?: AbortSignal | undefined;
}

const addRules: Rules<AddOptions> = {
  transaction: is.objectWith('the transaction that producer.transaction() passes to its work', 'send'),
  signal: is.signal,
};
export const jobRules: Rules<JobOptions> = {
  ...delayRules,
  key: is.anything,
  headers: is.anything,
  jobId: is.rule(
    `a string of 1 to ${jobIdBytesMax} bytes`,
    (value) => is.string.accepts(value) && value !== '' && encodeText(value as string).length <= jobIdBytesMax,
  ),
};
const oneJobRules = { ...jobRules, ...addRules };
const listedJobRules = { ...jobRules, value: is.anything };

export const queueSetting = 'it is a setting of the queue, so pass it to admin.queues.create() or configure()';
/** Mostly BullMQ's options, which would otherwise be ignored as the application's own keys. */
export const hints = {
  id: "use jobId, and pass the job's data as its value",
  deduplication: 'use jobId',
  delay: 'use delayMs',
  attempts: queueSetting,
  backoff: queueSetting,
  priority: 'queues have no priorities, so use a queue for each',
  repeat: 'use queue.schedule()',
};
export const advice = {
  condition: 'use jobId, which drops a duplicate',
  expiry: 'jobs do not expire, so check job.addedAtMs in the handler',
  timeout: "pass timeoutMs to queue.work() to limit a job's attempts, or a signal to limit this call",
};
const demands = { role: 'write', advice } as const;
const oneJobSettings: CheckSettings = { code: 'INVALID_REQUEST', demands, hints };
const listedJobSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  demands: { role: 'record', advice },
  hints: { ...hints, transaction: 'pass it in the second argument of addMany()' },
};
const listSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  demands,
  hints: { ...hints, ...Object.fromEntries(Object.keys(jobRules).map((name) => [name, 'put it in each job'])) },
};

export function checkOneJob<Key>(mode: CheckMode, options: JobOptions<Key> & AddOptions): JobOptions<Key> & AddOptions {
  return checkOptions(mode, 'add()', options, oneJobRules, oneJobSettings);
}

export function checkListedJob<Key, Value>(mode: CheckMode, job: NewJob<Key, Value>): NewJob<Key, Value> {
  return checkOptions(mode, 'addMany()', job, listedJobRules, listedJobSettings);
}

export function checkList(mode: CheckMode, options: AddOptions): AddOptions {
  return checkOptions(mode, 'addMany()', options, addRules, listSettings);
}

/**
 * Catches BullMQ's `add(name, data, options)`, which would store only the name. Without the third argument, it looks
 * like a text job whose options include the application's own keys, so it only gets a warning.
 */
export function checkNameFirst(name: string, options: object, third: unknown): void {
  const ignored = Object.keys(options).find((key) => !Object.hasOwn(oneJobRules, key));
  const advice = "it takes the job's value and then its options, but no name, so use add({ name, ...data }, options)";
  if (typeof third === 'object' && third !== null && (ignored !== undefined || Object.keys(third).length > 0)) {
    throw new DomainError('INVALID_REQUEST', `add() would store only ${show(name)}: ${advice}`);
  }
  if (ignored !== undefined) warnOfIgnored('add()', ignored, advice);
}
