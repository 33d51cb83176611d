import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstOccurrence } from './timing.ts';

test('an occurrence is neither skipped nor repeated when clocks change', () => {
  for (const [cron, timeZone, from, expected] of [
    ['30 2 * * *', 'Europe/Berlin', '03-27T12:00', '03-28T01:00 03-29T00:30'],
    ['30 2 * * *', 'Europe/Berlin', '10-30T12:00', '10-31T00:30 11-01T01:30'],
    ['30 2 * * *', 'Europe/Berlin', '10-31T01:10', '11-01T01:30'],
    ['0,30 2 * * *', 'Europe/Berlin', '10-30T12:00', '10-31T00:00 10-31T00:30 11-01T01:00'],
    ['0 2,14 * * *', 'Europe/Berlin', '10-30T13:00', '10-31T00:00 10-31T13:00'],
    ['0 2,14 * * *', 'Europe/Berlin', '03-27T14:00', '03-28T01:00 03-28T12:00'],
    ['0 * * * *', 'Europe/Berlin', '10-30T23:30', '10-31T00:00 10-31T01:00 10-31T02:00'],
    ['0/30 * * * *', 'Europe/Berlin', '03-28T00:10', '03-28T00:30 03-28T01:00 03-28T01:30'],
    ['30 1 * * *', 'America/New_York', '11-06T12:00', '11-07T05:30 11-08T06:30'],
    ['@daily', 'America/Santiago', '09-04T12:00', '09-05T04:00 09-06T03:00'],
    ['15 2 * * *', 'Australia/Lord_Howe', '10-02T00:00', '10-02T15:30 10-03T15:15'],
  ]) {
    let atMs = Date.parse(`2027-${from}Z`);
    for (const time of expected.split(' ')) {
      atMs = firstOccurrence({ cron, timeZone, everyMs: 0 }, atMs);
      assert.equal(new Date(atMs).toISOString(), `2027-${time}:00.000Z`, `${cron} from ${from}`);
    }
  }
});

test('an invalid timing is refused with its cause', () => {
  for (const [timing, message] of [
    [{}, /either/],
    [{ cron: '@daily', everyMs: 500 }, /either/],
    [{ everyMs: 500 }, /only to a cron/],
    [{ everyMs: 5, timeZone: '' }, /from 100 ms/],
    [{ cron: '@daily', timeZone: 'Berlin' }, /unknown time zone "Berlin"/],
    [{ cron: '* * * *' }, /five fields/],
    [{ cron: '2030-01-01T00:00:00' }, /five fields/],
    [{ cron: '61 * * * *' }, /minute/],
    [{ cron: '0 0 30 2 *' }, /never occurs/],
  ]) {
    const whole = { cron: '', timeZone: 'UTC', everyMs: 0, ...timing };
    assert.throws(() => firstOccurrence(whole, 1_800_000_000_000), { code: 'INVALID_REQUEST', message });
  }
});
