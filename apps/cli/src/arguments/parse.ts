/**
 * Parses the values of options and arguments. A parser uses the whole text or throws an error that quotes it and says what was
 * expected.
 *
 *     position   earliest | latest | OFFSET | -N (N before the end) | @TIME
 *     end        end | OFFSET | @TIME
 */
import * as units from '@fleetmq/shared';
import { jobPriorityLevelsMax, longJobDelayMaxMs } from '@fleetmq/shared';
import { UsageError } from '../failure.ts';
import { parseTime } from './time.ts';

export type Position = 'earliest' | 'latest' | number | Date;

/** `{ back: n }` means n records before the end of each partition. */
export type Start = Position | { readonly back: number };

export function parsePosition(text: string): Position {
  return text === 'earliest' || text === 'latest' ? text : offsetOrTime(text, 'earliest, latest');
}

export function parseStart(text: string): Start {
  if (text === 'earliest' || text === 'latest') return text;
  return /^-\d+$/.test(text) ? { back: parseId(text.slice(1)) } : offsetOrTime(text, 'earliest, latest, -N');
}

export function parseEnd(text: string): 'end' | number | Date {
  return text === 'end' ? text : offsetOrTime(text, 'end');
}

function offsetOrTime(text: string, keywords: string): number | Date {
  if (text.startsWith('@')) return parseTime(text.slice(1));
  if (/^\d+$/.test(text)) return parseId(text);
  const hint = /^-\d+[a-z]|^\d{4}-/.test(text) ? `; for a time, write @${text}` : '';
  throw new UsageError(`invalid position "${text}": expected ${keywords}, an offset or @TIME${hint}`);
}

/** An offset, port or partition number. Only digits are accepted, so that the list `1,000` is never read as one number. */
export function parseId(text: string): number {
  const id = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(id)) return id;
  throw new UsageError(`invalid number "${text}": expected a whole number, 0 or more`);
}

/** The id of a broker or controller. */
export function parseNodeId(text: string): number {
  return atLeastOne(text, parseId(text));
}

/** A count of 1 or more, such as `6` or `10,000`. */
export function parsePositive(text: string): number {
  return atLeastOne(text, units.parseCount(text));
}

function atLeastOne(text: string, number: number): number {
  if (number >= 1) return number;
  throw new UsageError(`invalid number "${text}": it must be at least 1`);
}

/** A timeout or interval in milliseconds, within the range of Node's timers. */
export function parseDelay(text: string): number {
  const ms = units.parseDuration(text);
  if (ms >= 1 && ms < 2 ** 31) return ms;
  throw new UsageError(`invalid duration "${text}": it must be between 1ms and 24d`);
}

/** Bytes per second, or 0 for `none`. Unlike in settings, `10M` and `10MB` both mean 10 MiB: released scripts rely on that. */
export function parseThrottle(text: string): number {
  if (text === 'none') return 0;
  const [, number, prefix] = /^(\d+(?:\.\d+)?) *([kmgt])i?b?(?:\/s)?$/i.exec(text) ?? [];
  const rate =
    prefix === undefined ? units.parseByteRate(text) : Math.round(Number(number) * units.parseByteSize(`1${prefix}iB`));
  if (rate >= 1 && Number.isSafeInteger(rate)) return rate;
  throw new UsageError(`invalid throttle "${text}": expected a rate such as 10MiB/s, or none`);
}

/** A quota in bytes per second, or 0 for `none`. */
export function parseQuotaRate(text: string): number {
  return text === 'none' ? 0 : atLeastOne(text, units.parseByteRate(text));
}

/** A quota in milliseconds per second, or 0 for `none`. */
export function parseQuotaTime(text: string): number {
  return text === 'none' ? 0 : parseDelay(text.replace(/\/s$/, ''));
}

export type Pair = readonly [name: string, value: string];

/** Adds `NAME=VALUE` to the pairs given before it. */
export function collectPair(text: string, pairs: readonly Pair[] = []): Pair[] {
  const at = text.indexOf('=');
  if (at < 1) throw new UsageError(`expected NAME=VALUE, not "${text}"`);
  return [...pairs, [text.slice(0, at), text.slice(at + 1)]];
}

/** Like `collectPair`, but a name can have only one value, and spaces around the `=` are ignored. */
export function collectSetting(text: string, settings: readonly Pair[] = []): Pair[] {
  const [[name, value]] = collectPair(text.trim().replace(/\s*=\s*/, '=')) as [Pair];
  if (settings.some((other) => other[0] === name && other[1] !== value)) {
    throw new UsageError(`${name} is given twice, with different values`);
  }
  return [...settings, [name, value]];
}

/** Adds a name, or several separated by commas, to those given before. */
export function collectNames(text: string, names: readonly string[] = []): string[] {
  return [...new Set([...names, ...listItems(text)])];
}

/** Adds partition numbers such as `0`, `0,3` or `0-5` to those given before. */
export function collectPartitions(text: string, before: readonly number[] = []): number[] {
  const partitions = new Set(before);
  for (const item of listItems(text)) {
    const range = units.parsePartitionRange(item);
    if (range === undefined) {
      throw new UsageError(`invalid partition "${item}": expected a number or a range such as 0-5`);
    }
    for (const partition of range) partitions.add(partition);
  }
  return [...partitions];
}

interface JobPosition {
  readonly partition: number;
  readonly offset: number;
}

/** `PARTITION:OFFSET`, or `OFFSET` for partition 0. */
export function parseJob(text: string): JobPosition {
  const [, partition = '0', offset] = /^(?:(\d{1,9}):)?(\d+)$/.exec(text) ?? [];
  if (offset !== undefined) return { partition: parseId(partition), offset: parseId(offset) };
  throw new UsageError(`invalid job "${text}": expected PARTITION:OFFSET, or OFFSET for partition 0`);
}

/** Adds a job to those given before. Commas do not separate jobs, so that `1,000` never names jobs 1 and 0. */
export function collectJobs(text: string, jobs: readonly JobPosition[] = []): readonly JobPosition[] {
  const job = parseJob(text);
  return jobs.some(({ partition, offset }) => partition === job.partition && offset === job.offset)
    ? jobs
    : [...jobs, job];
}

export function parseJobDelay(text: string): number {
  const ms = units.parseDuration(text);
  if (ms <= longJobDelayMaxMs) return ms;
  throw new UsageError(`invalid delay "${text}": it must be at most 366d`);
}

export function parsePriority(text: string): number {
  const priority = parsePositive(text);
  if (priority <= jobPriorityLevelsMax) return priority;
  throw new UsageError(`invalid priority "${text}": it must be from 1 to ${jobPriorityLevelsMax}`);
}

export function parseJobId(text: string): string {
  if (text !== '' && Buffer.byteLength(text) <= units.jobIdBytesMax) return text;
  throw new UsageError(`invalid job ID: it must have 1 to ${units.jobIdBytesMax} bytes`);
}

/** `COUNT/DURATION`, such as `10/s` or `500/15m`, for a flag that also takes `none`. The duration needs a unit. */
export function parseRateLimit(text: string): { readonly max: number; readonly perMs: number } {
  const [, count, per] = /^([^/]+?) *(?:\/|per) *([^/]*[a-z])$/i.exec(text) ?? [];
  if (count === undefined || per === undefined) {
    throw new UsageError(`invalid rate limit "${text}": expected COUNT/DURATION, such as 10/s or 500/15m, or none`);
  }
  return { max: parsePositive(count), perMs: atLeastOne(per, units.parseDuration(per.replace(/^(?=[a-z])/i, '1'))) };
}

/** Milliseconds, for a flag that also takes `unlimited`. */
export function parseLimitDuration(text: string): number {
  if (/^[\d.]/.test(text)) return units.parseDuration(text);
  throw new UsageError(`invalid duration "${text}": expected one with a unit, such as 7d, or unlimited`);
}

/** A count of 0 or more, for a flag that also takes `unlimited`. */
export function parseLimitCount(text: string): number {
  if (/^\d/.test(text)) return text === '0' ? 0 : parsePositive(text);
  throw new UsageError(`invalid count "${text}": expected a whole number, or unlimited`);
}

export function parseScheduleInterval(text: string): number {
  const ms = units.parseDuration(text);
  if (ms >= 100 && ms <= units.parseDuration('366d')) return ms;
  throw new UsageError(`invalid interval "${text}": it must be from 100ms to 366d`);
}

/** An ordered list of broker ids, such as `4,5,6`. */
export function parseBrokerIds(text: string): number[] {
  const brokers = listItems(text).map(parseNodeId);
  if (new Set(brokers).size === brokers.length) return brokers;
  throw new UsageError(`"${text}" names a broker twice`);
}

/** Splits at commas and spaces. */
export function listItems(text: string): string[] {
  const items = text.split(/[\s,]+/).filter((item) => item !== '');
  if (items.length === 0) throw new UsageError(`expected one or more values, not "${text}"`);
  return items;
}

export type Acks = 'none' | 'leader' | 'majority' | 'all' | number;

export function parseAcks(text: string): Acks {
  if (text === 'none' || text === 'leader' || text === 'majority' || text === 'all') return text;
  if (/^0*[1-9]\d*$/.test(text)) return parseId(text);
  throw new UsageError(`invalid acks "${text}": expected all, majority, leader, none or a replica count of 1 or more`);
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** `HOST:PORT`, with an IPv6 address in brackets. */
export function parseAddress(text: string): Address {
  const match = /^(\[[0-9A-Fa-f:.]+\]|[A-Za-z0-9._-]+):(\d{1,5})$/.exec(text);
  const port = Number(match?.[2]);
  if (match !== null && port >= 1 && port <= 65_535) {
    return { host: (match[1] as string).replace(/^\[|\]$/g, ''), port };
  }
  throw new UsageError(`invalid address "${text}": expected HOST:PORT`);
}

/** Checks that `TextDecoder` knows the encoding. */
export function parseEncoding(text: string): string {
  const label = text.replace(/^utf-?16-?/i, 'utf-16').replace(/^latin-1$/i, 'latin1');
  try {
    new TextDecoder(label);
    return label;
  } catch {
    throw new UsageError(`unknown encoding "${text}": expected a name such as latin1, utf-16le or shift_jis`);
  }
}
