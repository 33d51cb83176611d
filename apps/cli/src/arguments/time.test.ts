import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseTime, parseTimestamp } from './time.ts';

process.env['TZ'] = 'Europe/Berlin';
const nowMs = Date.parse('2026-12-01T12:00:00Z');

test('ISO 8601, ages and plausible Unix times are accepted', () => {
  const cases = {
    '2026-12-01T10:00:00Z': '2026-12-01T10:00:00.000Z',
    '2026-12-01 10:00:00.123456+00:00': '2026-12-01T10:00:00.123Z',
    '2026-12-01t15:30+0530': '2026-12-01T10:00:00.000Z',
    '2026-12-01 05:00:00,5 -05': '2026-12-01T10:00:00.500Z',
    '2026-12-01 10:00:00 UTC': '2026-12-01T10:00:00.000Z',
    '20261201T100000Z': '2026-12-01T10:00:00.000Z',
    '2026-12-01': '2026-12-01T00:00:00.000Z',
    '2026-07-01T12:00': '2026-07-01T10:00:00.000Z',
    '1796083200': '2026-12-01T00:00:00.000Z',
    '1796083200.25': '2026-12-01T00:00:00.250Z',
    '1796083200001': '2026-12-01T00:00:00.001Z',
    '-1h30m': '2026-12-01T10:30:00.000Z',
    '-7d': '2026-11-24T12:00:00.000Z',
  };
  for (const [text, expected] of Object.entries(cases))
    assert.equal(parseTime(text, nowMs).toISOString(), expected, text);
});

test('anything else is refused with the reason', () => {
  const cases = {
    '12.01.2026': /ambiguous/,
    '1/2/26': /ambiguous/,
    'Dec 1': /unknown format/,
    '2026-12': /unknown format/,
    '-1500': /unknown format/,
    '2026-02-30': /no such date/,
    '2026-12-01T25:00Z': /no such date/,
    '2026-12-01T10:00+25:00': /not a UTC offset/,
    '2026-03-29T02:30': /daylight saving/,
    '2026-10-25T02:30': /daylight saving/,
    '2026': /not a Unix time/,
    '20261201': /not a Unix time/,
    '202612011200': /not a Unix time/,
    '1796083200000000': /microseconds/,
    '1796083200000000000': /nanoseconds/,
    '-1M': /minutes or months/,
  };
  for (const [text, reason] of Object.entries(cases)) assert.throws(() => parseTime(text, nowMs), reason, text);
});

test("a record's timestamp needs milliseconds or a time zone", () => {
  assert.equal(parseTimestamp('1796083200001'), 1_796_083_200_001);
  assert.equal(parseTimestamp('1969-12-31T23:59:59Z'), -1000);
  assert.throws(() => parseTimestamp('1796083200'), /looks like seconds/);
  assert.throws(() => parseTimestamp('2026-12-01T10:00:00'), /no time zone/);
  assert.throws(() => parseTimestamp('-2h'), /unknown format/);
});
