/** Validates when a schedule is due, and finds its occurrences. Croner evaluates the cron expressions. */
import { DomainError } from '@fleetmq/shared';
import { Cron } from 'croner';

/** Either `cron` and `timeZone` are empty, or `everyMs` is 0. */
export interface Timing {
  readonly cron: string;
  readonly timeZone: string;
  readonly everyMs: number;
}

const [everyMsMin, everyMsMax] = [100, 366 * 86_400_000];
const cronLengthMax = 500;
const [minuteMs, dayMs] = [60_000, 86_400_000];
const never = Number.MAX_SAFE_INTEGER;
/** One formatter for each time zone, because creating them is slow. */
const formatters = new Map<string, Intl.DateTimeFormat>();

/** Returns the first occurrence of a new schedule. Throws INVALID_REQUEST. */
export function firstOccurrence(timing: Timing, nowMs: number): number {
  const { cron, timeZone, everyMs } = timing;
  if ((cron === '') === (everyMs === 0)) refuse('a schedule needs either a cron expression or an interval');
  if (cron === '') {
    if (timeZone !== '') refuse('a time zone applies only to a cron expression');
    if (!Number.isInteger(everyMs) || everyMs < everyMsMin || everyMs > everyMsMax)
      refuse(`the interval is ${everyMs} ms; expected whole milliseconds, from ${everyMsMin} ms to 366 days`);
    return nowMs + everyMs;
  }
  try {
    offsetMsAt(nowMs, timeZone);
  } catch {
    refuse(`unknown time zone ${JSON.stringify(timeZone.slice(0, 100))}: expected a name such as Europe/Berlin`);
  }
  const invalid = `invalid cron expression ${JSON.stringify(cron.slice(0, 100))}`;
  // Croner also accepts dates and years. They are refused, because such a schedule would end.
  if (cron.length > cronLengthMax || !/^(@\w+|[^\s:]+( [^\s:]+){4,5})$/.test(cron))
    refuse(`${invalid}: expected five fields, or six with the seconds first, as in "30 2 * * 1-5"`);
  let atMs: number;
  try {
    atMs = occurrenceAfter(timing, nowMs, nowMs);
  } catch (error) {
    refuse(`${invalid}: ${(error as Error).message.replace(/^Cron\w+: /, '')}`);
  }
  return atMs === never ? refuse(`${invalid}: it never occurs`) : atMs;
}

/**
 * Returns the first occurrence after `timeMs`. For an interval, that is a multiple of `everyMs` away from `knownMs`, which is any
 * other occurrence.
 *
 * As in Unix cron, a fixed time of day is neither skipped nor repeated when clocks change. Croner handles that only for an
 * expression with a single time, so fixed times are evaluated in local time here, and then converted.
 */
export function occurrenceAfter({ cron, timeZone, everyMs }: Timing, timeMs: number, knownMs: number): number {
  if (cron === '') return knownMs + (Math.floor((timeMs - knownMs) / everyMs) + 1) * everyMs;
  const isFixed = !cron.startsWith('@') && !cron.split(' ').slice(-5, -3).join().includes('*');
  const pattern = new Cron(cron, { timezone: isFixed ? 'UTC' : timeZone, sloppyRanges: true });
  // biome-ignore lint/style/noRestrictedGlobals: this converts a given time, and does not read the clock.
  const next = (afterMs: number): number => pattern.nextRun(new Date(afterMs))?.getTime() ?? never;
  if (!isFixed) return next(timeMs);
  for (let localMs = next(timeMs + offsetMsAt(timeMs, timeZone)); localMs !== never;) {
    const atMs = firstReached(localMs, timeZone);
    if (atMs > timeMs) return atMs;
    // Clocks have gone back, and this local minute has already occurred once.
    localMs = next(localMs - (localMs % minuteMs) + minuteMs - 1);
  }
  return never;
}

/** Returns when the zone's clocks first show this local time, or jump past it. */
function firstReached(localMs: number, timeZone: string): number {
  let atMs = localMs - Math.max(offsetMsAt(localMs - dayMs, timeZone), offsetMsAt(localMs + dayMs, timeZone));
  while (atMs + offsetMsAt(atMs, timeZone) < localMs) atMs += minuteMs;
  return atMs;
}

/** Returns the zone's offset from UTC at this time. Throws a RangeError for an unknown zone. */
function offsetMsAt(timeMs: number, timeZone: string): number {
  const key = timeZone.toLowerCase();
  const formatter = formatters.get(key) ?? new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  formatters.set(key, formatter);
  const [, sign, hours = 0, minutes = 0] = /GMT(.)(\d+):(\d+)/.exec(formatter.format(timeMs)) ?? [];
  return (sign === '+' ? 1 : -1) * (60 * Number(hours) + Number(minutes)) * minuteMs;
}

function refuse(text: string): never {
  throw new DomainError('INVALID_REQUEST', text);
}
