/**
 * Turns a record into a job, using only its key and headers. Any producer can write those, and it is too late to refuse the
 * write, which has already been acknowledged. A record with an invalid header therefore becomes a dead job, with the reason as
 * its error.
 */

import {
  jobAttemptsHeader,
  jobAttemptsMax,
  jobBackoffHeader,
  jobDelayHeader,
  jobDelayMaxMs,
  jobDueTimePrefix,
  jobIdBytesMax,
  jobIdHeader,
  jobIfPendingHeader,
  jobIntendedTimePrefix,
  jobMaxWaitHeader,
  jobPriorityHeader,
  longJobDelayMaxMs,
  occurrenceOf,
  scopedIdHeader,
} from '@fleetmq/shared';
import type { Intent, JobOptions, NewJob } from '../values.ts';

export interface JobRecord {
  readonly offset: number;
  readonly key: Uint8Array | undefined;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array }[];
  /** Whether `timestampMs` is from the producer's clock. */
  readonly hasTimestamp?: boolean;
  readonly timestampMs?: number;
}

export interface JobRules {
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

/** A due time may exceed the longest delay by this much, because the producer has checked it against a clock that may be ahead. */
const clockSkewMs = 86_400_000;
/** The end of the year 9999. A later intended time could not be stored, and is ignored. */
const intentMaxMs = 253_402_300_800_000;
const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function jobOfRecord(partition: number, record: JobRecord, addedMs: number, rules: JobRules = {}): NewJob {
  const { offset, key, headers } = record;
  let [id, error] = ['', ''];
  const timing: Timing = { delayMs: undefined, atMs: undefined, intent: undefined };
  const options: JobOptions = {};
  for (const header of headers) {
    if (header.key === jobDelayHeader) {
      readTiming(textOf(header.value, 20), timing);
    } else if (header.key === jobIdHeader) {
      id = textOf(header.value, jobIdBytesMax);
      if (id === '') error = `invalid header ${jobIdHeader}: expected 1 to ${jobIdBytesMax} bytes of UTF-8`;
    } else {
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
  if (atMs !== undefined && atMs > addedMs + longJobDelayMaxMs + clockSkewMs)
    error = `invalid header ${jobDelayHeader}: expected ${jobDueTimePrefix} and milliseconds since 1970, up to 366 days ahead`;
  if (delayMs !== undefined && delayMs > longJobDelayMaxMs)
    error = `invalid header ${jobDelayHeader}: expected decimal digits, from 0 to ${longJobDelayMaxMs} (366 days)`;
  // A job that is dead from the start loses its ID here. Otherwise it could be dropped as a duplicate, which would hide its
  // error.
  if (options.ifPending && error !== '') id = '';
  const dueMs = error !== '' ? addedMs : dueMsOf(addedMs, delayMs, atMs);
  const job = { partition, offset, key: key === undefined ? 0 : hashKey(key), id, addedMs, dueMs, error };
  if (headers.length === 0 || error !== '') return job;
  const intent = key === undefined ? undefined : intentOf(record, addedMs, timing);
  const isImplied = intent?.source === 'exact' && intent.timeMs === dueMs;
  if (intent !== undefined && !isImplied && intent.timeMs < intentMaxMs) options.intent = intent;
  if (rules.order === 'added' && dueMs !== 0) options.keepsOffset = true;
  if (atMs === undefined && dueMs !== 0) options.hasDelay = true;
  return Object.assign(job, options);
}

/** Reads one delay header. An intended time (`~MS`) needs a second header with a delay. Until that follows, the delay counts as invalid. */
function readTiming(text: string, timing: Timing): void {
  const isDueTime = text.startsWith(jobDueTimePrefix);
  if (isDueTime || text.startsWith(jobIntendedTimePrefix))
    timing.intent = { timeMs: numberOf(text.slice(1)), source: isDueTime ? 'exact' : 'sender' };
  if (isDueTime) timing.atMs = timing.intent?.timeMs;
  else timing.delayMs = numberOf(text);
}

/**
 * Returns the time that the sender meant the job for. A producer takes a record's timestamp just after it has computed the delay,
 * so their sum does not depend on how long the request took.
 */
function intentOf(record: JobRecord, addedMs: number, { delayMs, intent }: Timing): Intent | undefined {
  if (intent !== undefined || !delayMs) return intent;
  const sentMs = record.hasTimestamp ? record.timestampMs : undefined;
  return { timeMs: (sentMs ?? addedMs) + delayMs, source: sentMs === undefined ? 'append' : 'sender' };
}

/** Returns the job's due time, or 0 if it has neither a delay nor a due time. The result can be earlier than the append. */
function dueMsOf(addedMs: number, delayMs: number | undefined, atMs: number | undefined): number {
  // Append times are rounded down, so one more millisecond ensures that the whole delay passes.
  if (atMs === undefined) return delayMs ? addedMs + delayMs + 1 : 0;
  // A delay of 0 says that the due time had passed on the producer's clock. The job is then due at once, even if that clock is
  // ahead.
  return Math.max(1, delayMs === 0 ? Math.min(atMs, addedMs) : atMs);
}

/**
 * If the header is a job option, this sets it in `options`. If its value is invalid, this returns a description of the valid
 * ones.
 */
function readOption({ key, value }: Header, options: JobOptions, { priorityLevels }: JobRules): string | undefined {
  if (key === jobPriorityHeader && priorityLevels !== undefined) {
    const priority = numberOf(textOf(value, 20));
    if (priority < 1 || !Number.isFinite(priority)) return `1 to ${priorityLevels}`;
    // A priority beyond the queue's levels is valid and runs last, because the queue may have had more levels when the job was
    // added.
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
  } else if (key === jobMaxWaitHeader) {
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

/**
 * Returns a key's 48-bit hash, which is never 0. It joins FNV-1a with 16 bits of a second hash. Hashes are stored, so this must
 * never change.
 */
function hashKey(key: Uint8Array): number {
  let [low, high] = [0x811c_9dc5, 0x9747_b28c];
  for (const byte of key) {
    low = Math.imul(low ^ byte, 0x0100_0193);
    high = Math.imul(high ^ byte, 0x5bd1_e995);
    high ^= high >>> 15;
  }
  return (high >>> 16) * 2 ** 32 + (low >>> 0) + 1;
}
