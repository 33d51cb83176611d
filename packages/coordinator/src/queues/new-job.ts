/**
 * Turns a record into a job, from its key and headers alone. Any producer can write them, and the write has already
 * been acknowledged, so a record that makes no sense becomes a dead job with the reason as its error.
 */

import { jobDelayHeader, jobDelayMaxMs, jobIdBytesMax, jobIdHeader, occurrenceOf } from '@fleetmq/shared';
import {
  jobAttemptsHeader,
  jobAttemptsMax,
  jobBackoffHeader,
  jobDueTimePrefix,
  jobIfPendingHeader,
  jobIntendedTimePrefix,
  jobMaxWaitHeader,
  jobPriorityHeader,
  longJobDelayMaxMs,
  scopedIdHeader,
} from '@fleetmq/shared/internal';
import type { Intent, JobOptions, NewJob } from './values.ts';

export interface JobRecord {
  readonly offset: number;
  readonly key: Uint8Array | undefined;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array }[];
  /** Whether `timestampMs` is from the producer's clock. */
  readonly hasTimestamp?: boolean;
  readonly timestampMs?: number;
}

export interface JobRules {
  /** Whether the cluster is at metadata.version 20. */
  readonly hasJobOptions?: boolean;
  /** Whether it is at metadata.version 21. */
  readonly hasJobUpdates?: boolean;
  /** Whether it is at metadata.version 22. */
  readonly hasChangeRecords?: boolean;
  readonly priorityLevels?: number | undefined;
  /** The setting `queue.order`, unless it is the default. */
  readonly order?: 'added' | undefined;
}

/** What a record's delay headers say. */
interface Timing {
  delayMs: number | undefined;
  atMs: number | undefined;
  intent: Intent | undefined;
}

type Header = JobRecord['headers'][number];

/** A producer checks a due time against its own clock, which may be ahead. */
const clockSkewMs = 86_400_000;
/** The end of the year 9999. A later intent could not be stored, and is ignored. */
const intentMaxMs = 253_402_300_800_000;
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function jobOfRecord(partition: number, record: JobRecord, addedMs: number, rules: JobRules = {}): NewJob {
  const { offset, key, headers } = record;
  let [id, error] = ['', ''];
  const timing: Timing = { delayMs: undefined, atMs: undefined, intent: undefined };
  const options: JobOptions = {};
  for (const header of headers) {
    if (header.key === jobDelayHeader) {
      readTiming(textOf(header.value, 20), timing, rules);
    } else if (header.key === jobIdHeader) {
      id = textOf(header.value, jobIdBytesMax);
      if (id === '') error = `invalid header ${jobIdHeader}: expected 1 to ${jobIdBytesMax} bytes of UTF-8`;
    } else if (rules.hasJobOptions) {
      const expected = readOption(header, options, rules);
      if (expected !== undefined) error = `invalid header ${header.key}: expected ${expected}`;
    }
  }
  if (options.ifPending && (id === '' || occurrenceOf(id) !== undefined)) {
    error ||= `invalid header ${jobIfPendingHeader}: the job needs its own ${jobIdHeader}`;
  }
  if (options.maxWaitMs !== undefined && options.ifPending !== 'replace') {
    error ||= `invalid header ${jobMaxWaitHeader}: the job's ${jobIfPendingHeader} must be replace`;
  }
  const scoped = id === '' ? undefined : headers.find((header) => header.key === scopedIdHeader);
  if (scoped !== undefined) id = textOf(scoped.value, jobIdBytesMax) || id;
  const { delayMs, atMs } = timing;
  const [maxMs, days] = rules.hasJobOptions ? [longJobDelayMaxMs, 366] : [jobDelayMaxMs, 30];
  if (atMs !== undefined && atMs > addedMs + maxMs + clockSkewMs)
    error = `invalid header ${jobDelayHeader}: expected ${jobDueTimePrefix} and milliseconds since 1970, up to ${days} days ahead`;
  if (delayMs !== undefined && delayMs > maxMs)
    error = `invalid header ${jobDelayHeader}: expected decimal digits, from 0 to ${maxMs} (${days} days)`;
  // With its ID, a job that is dead from the start could be dropped as a duplicate, and its error would not be seen.
  if (options.ifPending && error !== '') id = '';
  const dueMs = error !== '' ? addedMs : dueMsOf(addedMs, delayMs, atMs);
  const job = { partition, offset, key: key === undefined ? 0 : hashKey(key), id, addedMs, dueMs, error };
  if (headers.length === 0 || error !== '') return job;
  const intent = key === undefined ? undefined : intentOf(record, addedMs, timing);
  const isImplied = intent?.source === 'exact' && intent.timeMs === dueMs;
  if (intent !== undefined && !isImplied && intent.timeMs < intentMaxMs) options.intent = intent;
  if (rules.order === 'added' && dueMs !== 0) options.keepsOffset = true;
  if (rules.hasChangeRecords && atMs === undefined && dueMs !== 0) options.hasDelay = true;
  return Object.assign(job, options);
}

/** A time that does not set the due time counts as an invalid delay, until a further header gives one. */
function readTiming(text: string, timing: Timing, { hasJobUpdates }: JobRules): void {
  const isDueTime = text.startsWith(jobDueTimePrefix);
  if (isDueTime || text.startsWith(jobIntendedTimePrefix))
    timing.intent = { timeMs: numberOf(text.slice(1)), source: isDueTime ? 'exact' : 'sender' };
  if (isDueTime && hasJobUpdates) timing.atMs = timing.intent?.timeMs;
  else timing.delayMs = numberOf(text);
}

/** A producer takes its record's timestamp just after it has computed the delay, so their sum has none of the network's jitter. */
function intentOf(record: JobRecord, addedMs: number, { delayMs, intent }: Timing): Intent | undefined {
  if (intent !== undefined || !delayMs) return intent;
  const sentMs = record.hasTimestamp ? record.timestampMs : undefined;
  return { timeMs: (sentMs ?? addedMs) + delayMs, source: sentMs === undefined ? 'append' : 'sender' };
}

/** Returns 0 for a job that has neither a delay nor a due time. A due time can be before the append. */
function dueMsOf(addedMs: number, delayMs: number | undefined, atMs: number | undefined): number {
  // Append times are rounded down to a millisecond.
  if (atMs === undefined) return delayMs ? addedMs + delayMs + 1 : 0;
  // A time that has passed for the producer must not delay the job, even if the producer's clock is ahead.
  return Math.max(1, delayMs === 0 ? Math.min(atMs, addedMs) : atMs);
}

/** Sets the header's option, if it is one. Returns what was expected if its value is invalid. */
function readOption({ key, value }: Header, options: JobOptions, rules: JobRules): string | undefined {
  const { priorityLevels, hasJobUpdates } = rules;
  if (key === jobPriorityHeader && priorityLevels !== undefined) {
    const priority = numberOf(textOf(value, 20));
    if (priority < 1 || !Number.isFinite(priority)) return `1 to ${priorityLevels}`;
    // A priority above the levels runs last, because the queue may have had more when the job was added.
    if (priority < priorityLevels) options.priority = priority;
  } else if (key === jobAttemptsHeader) {
    options.attemptsMax = numberOf(textOf(value, 20));
    if (options.attemptsMax < 1 || options.attemptsMax > jobAttemptsMax) return `1 to ${jobAttemptsMax}`;
  } else if (key === jobBackoffHeader) {
    const [, type, digits = ''] = /^(fixed|exponential):(.*)$/.exec(textOf(value, 40)) ?? [];
    options.backoff = { delayMs: numberOf(digits), isFixed: type === 'fixed' };
    if (options.backoff.delayMs > jobDelayMaxMs) return `fixed:MS or exponential:MS, with MS up to ${jobDelayMaxMs}`;
  } else if (key === jobIfPendingHeader) {
    const text = textOf(value, 20);
    if (text !== 'keep' && text !== 'replace') return 'keep or replace';
    options.ifPending = text;
  } else if (key === jobMaxWaitHeader && hasJobUpdates) {
    options.maxWaitMs = numberOf(textOf(value, 20));
    if (options.maxWaitMs > longJobDelayMaxMs) return `decimal digits, from 0 to ${longJobDelayMaxMs} (366 days)`;
  }
  return undefined;
}

/** Returns infinity for anything but decimal digits. */
function numberOf(text: string): number {
  return /^\d+$/.test(text) ? Number(text) : Number.POSITIVE_INFINITY;
}

/** Returns an empty string if the bytes are too many or are not UTF-8. */
function textOf(bytes: Uint8Array, bytesMax: number): string {
  try {
    return bytes.length > bytesMax ? '' : utf8.decode(bytes);
  } catch {
    return '';
  }
}

/** Joins FNV-1a with 16 bits of a second hash, and is never 0. Hashes are stored, so this must not change. */
function hashKey(key: Uint8Array): number {
  let [low, high] = [0x811c_9dc5, 0x9747_b28c];
  for (const byte of key) {
    low = Math.imul(low ^ byte, 0x0100_0193);
    high = Math.imul(high ^ byte, 0x5bd1_e995);
    high ^= high >>> 15;
  }
  return (high >>> 16) * 2 ** 32 + (low >>> 0) + 1;
}
