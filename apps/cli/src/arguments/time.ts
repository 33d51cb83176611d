/**
 * Parses points in time without guessing. `Date.parse` is not used, because it reads 12.01.2026 as 1 December and 30 February as
 * 2 March. A number counts as a Unix time only if its size settles the unit.
 */
import { isDomainError, parseDuration } from '@fleetmq/shared';
import { UsageError } from '../failure.ts';

/** Unix times are accepted from 1980 to 2099. Numbers outside that range are more often counters or compact dates. */
const epochSeconds = { min: Date.UTC(1980, 0) / 1000, max: Date.UTC(2100, 0) / 1000 };
const epochPattern = /^\d+(\.\d+)?$/;
const isoPattern =
  /^(\d{4})-?(\d\d)-?(\d\d)(?:[T ](\d\d)(?::?(\d\d)(?::?(\d\d)(?:[.,](\d+))?)?)? ?(Z|UTC|[+-]\d\d(?::?\d\d)?)?)?$/i;
const isoExample = '2026-01-31T09:00:00Z';

/** The time in an option: ISO 8601, Unix seconds or milliseconds, or an age such as `-1h30m`. */
export function parseTime(text: string, nowMs: number = Date.now()): Date {
  if (/^-\d.*[a-z]$/i.test(text)) return new Date(timeAgo(text, nowMs));
  if (!epochPattern.test(text)) return new Date(parseIso(text, 'local'));
  const number = Number(text);
  if (isEpochSeconds(number)) return new Date(Math.round(number * 1000));
  return new Date(epochMs(text));
}

/**
 * The timestamp of a record, in Unix milliseconds. It must be in milliseconds already, or ISO 8601 with a UTC offset, since a file
 * may come from another time zone.
 */
export function parseTimestamp(text: string): number {
  if (!epochPattern.test(text)) return parseIso(text, 'refuse');
  if (!isEpochSeconds(Number(text))) return epochMs(text);
  throw new UsageError(`timestamp ${text} looks like seconds: expected Unix milliseconds or ISO 8601`);
}

function isEpochSeconds(number: number): boolean {
  return number >= epochSeconds.min && number < epochSeconds.max;
}

function epochMs(text: string): number {
  const number = Number(text);
  if (isEpochSeconds(number / 1000)) return Math.floor(number);
  if (isEpochSeconds(number / 1e6)) throw invalid(text, 'it looks like microseconds; use milliseconds');
  if (isEpochSeconds(number / 1e9)) throw invalid(text, 'it looks like nanoseconds; use milliseconds');
  throw invalid(text, `it is not a Unix time between 1980 and 2099; use ISO 8601, such as ${isoExample}`);
}

function timeAgo(text: string, nowMs: number): number {
  try {
    return Math.max(0, nowMs - parseDuration(text.slice(1)));
  } catch (error) {
    throw isDomainError(error) ? new UsageError(error.message) : error;
  }
}

/** A date alone means midnight UTC. */
function parseIso(text: string, withoutOffset: 'local' | 'refuse'): number {
  const match = isoPattern.exec(text);
  if (match === null) {
    const problem = /^\d\d?[./-]\d\d?[./-]\d/.test(text) ? 'the order of day and month is ambiguous' : 'unknown format';
    throw invalid(text, `${problem}; use ISO 8601, such as ${isoExample}`);
  }
  const [, year, month, day, hour, minute = '00', second = '00', fraction = '', zone] = match;
  const wallClock = `${year}-${month}-${day}T${hour ?? '00'}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}Z`;
  const wallMs = new Date(wallClock).getTime();
  if (Number.isNaN(wallMs) || new Date(wallMs).toISOString() !== wallClock) {
    throw invalid(text, 'there is no such date or time');
  }
  if (hour === undefined) return wallMs;
  if (zone !== undefined) return wallMs - offsetMs(text, zone);
  if (withoutOffset === 'refuse') throw invalid(text, 'it has no time zone; add Z or an offset such as +01:00');
  return localTime(text, wallMs);
}

function offsetMs(text: string, zone: string): number {
  const [, sign, hours = '0', minutes = '0'] = /^([+-])(\d\d):?(\d\d)?$/.exec(zone) ?? [];
  if (Number(hours) > 14 || Number(minutes) > 59) throw invalid(text, `${zone} is not a UTC offset`);
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
}

/** When daylight saving time starts or ends, a local time can occur twice or not at all. */
function localTime(text: string, wallMs: number): number {
  const dayMs = 86_400_000;
  const offsetAt = (ms: number): number => new Date(ms).getTimezoneOffset() * 60_000;
  const candidates = new Set([wallMs + offsetAt(wallMs - dayMs), wallMs + offsetAt(wallMs + dayMs)]);
  const [only, other] = [...candidates].filter((ms) => ms - offsetAt(ms) === wallMs);
  if (only !== undefined && other === undefined) return only;
  throw invalid(text, 'a daylight saving change skips or repeats this local time; add Z or an offset such as +01:00');
}

function invalid(text: string, reason: string): UsageError {
  return new UsageError(`invalid time "${text}": ${reason}`);
}
