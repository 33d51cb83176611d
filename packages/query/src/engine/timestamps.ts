/**
 * The conversions of `timestamp()`. A text must name one instant beyond doubt, so it needs a valid date, a time and a time
 * zone. `new Date(text)` is never used, because it finds a date in almost any text. Source: RFC 3339, section 5.6.
 */
import { EvaluationError } from '@marcbachmann/cel-js';

const months = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];
const isoDate = /(?<year>\d{4})-(?<month>\d\d)-(?<day>\d\d)[t ]/.source;
const mailDate = `(?:(?:mon|tue|wed|thu|fri|sat|sun), )?(?<day>\\d\\d?) (?<month>${months.join('|')}) (?<year>\\d{4}) `;
const time = /(?<hour>[01]\d|2[0-3]):(?<minute>[0-5]\d):(?<second>[0-5]\d|60)(?:\.(?<fraction>\d+))?/.source;
const zone = / ?(?:z|utc|gmt|(?<sign>[+-])(?<zoneHour>[01]\d|2[0-3])(?::?(?<zoneMinute>[0-5]\d))?)/.source;
/** Version 0.2.0 read HTTP dates and the other spellings of a zone correctly, so they stay valid beside RFC 3339. */
const formats = [isoDate, mailDate].map((date) => new RegExp(`^${date}${time}${zone}$`, 'i'));
const withoutZone = new RegExp(`^${isoDate}${time}$`, 'i');
const withoutTime = /^\d{4}-\d\d-\d\d$/;

/** CEL's range: the years 1 to 9999. */
const rangeMs = { min: -62_135_596_800_000, max: 253_402_300_799_999 };
const dayMs = 86_400_000;

/** Digits beyond milliseconds are dropped. */
export function textToTimestamp(text: string): Date {
  for (const format of formats) {
    const fields = format.exec(text)?.groups;
    const timeMs = fields === undefined ? Number.NaN : instantOf(fields);
    if (isInRange(timeMs)) return new Date(timeMs);
  }
  const problem = withoutZone.test(text)
    ? 'has no time zone: if it is UTC, write timestamp(x + "Z")'
    : withoutTime.test(text)
      ? 'has no time of day: for midnight UTC, write timestamp(x + "T00:00:00Z")'
      : 'is not a valid RFC 3339 time, such as "2030-01-31T12:00:00Z"';
  throw new EvaluationError(`${JSON.stringify(text.slice(0, 40))} ${problem}`);
}

export function secondsToTimestamp(seconds: number | bigint): Date {
  const timeMs = Math.round(Number(seconds) * 1_000);
  if (isInRange(timeMs)) return new Date(timeMs);
  throw new EvaluationError(`${seconds} seconds is out of range: for milliseconds, write timestamp(x / 1000.0)`);
}

/** Returns NaN for a day that does not exist, and for a leap second that does not end a UTC day. */
function instantOf(fields: Record<string, string | undefined>): number {
  const { year, month = '', day, hour, minute, second, fraction = '', sign, zoneHour = 0, zoneMinute = 0 } = fields;
  const monthIndex = month.length === 3 ? months.indexOf(month.toLowerCase()) : Number(month) - 1;
  const date = new Date(0);
  date.setUTCFullYear(Number(year), monthIndex, Number(day));
  if (date.getUTCMonth() !== monthIndex) return Number.NaN;
  const zoneMinutes = (sign === '-' ? -1 : 1) * (60 * Number(zoneHour) + Number(zoneMinute));
  const timeMs = date.setUTCHours(Number(hour), Number(minute) - zoneMinutes, Number(second));
  if (second === '60' && timeMs % dayMs !== 0) return Number.NaN;
  return timeMs + Number(fraction.slice(0, 3).padEnd(3, '0'));
}

function isInRange(timeMs: number): boolean {
  return timeMs >= rangeMs.min && timeMs <= rangeMs.max;
}
