import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  parseByteRate,
  parseByteSize,
  parseBytes,
  parseBytesPerSecond,
  parseCount,
  parseDuration,
  parseMilliseconds,
} from './units.ts';

function accepts(parse, cases) {
  for (const [text, value] of Object.entries(cases)) assert.equal(parse(text), value, text);
}

function refuses(parse, cases) {
  for (const [text, message] of Object.entries(cases))
    assert.throws(() => parse(text), { code: 'INVALID_CONFIG', message }, text);
}

test('durations are exact milliseconds', () => {
  accepts(parseDuration, {
    '0': 0,
    '1,500 ms': 1_500,
    '100ms': 100,
    ' 10 s ': 10_000,
    '10\u00a0S': 10_000,
    '.5s': 500,
    '5 min': 300_000,
    '1.1h': 3_960_000,
    '1h30m': 5_400_000,
    '1 hour 30 minutes': 5_400_000,
    '7d': 604_800_000,
    '2 Weeks': 1_209_600_000,
  });
});

test("a number other than 0 needs a unit, unless its field's name has one", () => {
  for (const parse of [parseDuration, parseByteSize, parseByteRate]) {
    for (const text of ['7', ' +7 ', '7.', '1.5', '1e3', '3,600,000', '1_000'])
      assert.throws(() => parse(text), /needs a unit/);
    assert.equal(parse('0'), 0);
  }
  assert.throws(() => parseByteRate('7/s'), /needs a unit/);
  for (const parse of [parseMilliseconds, parseBytes, parseBytesPerSecond])
    accepts(parse, { '7': 7, '3,600,000': 3_600_000 });
});

test('an ambiguous or inexact duration is refused with the reason', () => {
  refuses(parseDuration, {
    '': /^invalid duration "": expected a value such as 500ms/,
    soon: /expected a value/,
    '1h30': /expected a value/,
    '1:30': /expected a value/,
    '1M': /minutes or months/,
    '1 year': /use days/,
    '5 MiB': /unknown unit "MiB"/,
    '1h1h': /each unit once/,
    '0.5ms': /not a whole number of milliseconds/,
    '1,5 s': /point for decimals/,
    '1,500 s': /point for decimals/,
    '1.2.3s': /point for decimals/,
    '-1s': /negative/,
    '1e20d': /too large/,
    [`${'1'.repeat(200)}s`]: /^invalid duration "1{100}\.\.\."/,
  });
});

test('sizes have binary and decimal units', () => {
  accepts(parseByteSize, {
    '512 B': 512,
    '64 MiB': 67_108_864,
    '64Mi': 67_108_864,
    '64MB': 64_000_000,
    '64mb': 64_000_000,
    '1.5 GiB': 1_610_612_736,
  });
  refuses(parseByteSize, {
    '64M': /^invalid size "64M": the unit could be binary or decimal/,
    '64 Mb': /bits or bytes/,
    '0.1 KiB': /not a whole number of bytes/,
    '1GiB 5MiB': /expected a value/,
    '4 MiB/s': /expected a value/,
    '10s': /unknown unit "s"/,
  });
  accepts(parseByteRate, { '4 MiB/s': 4_194_304, '4MB': 4_000_000 });
  refuses(parseByteRate, { '4 MiB/min': /expected a value/ });
});

test('counts may group their digits', () => {
  accepts(parseCount, { '10,000': 10_000, '10_000': 10_000, '1e4': 10_000, '+7': 7, '16.0': 16 });
  refuses(parseCount, {
    '10.000': /no separator for thousands/,
    '1,00': /no separator for thousands/,
    '1.5': /not a whole number$/,
    '10k': /unknown unit "k"/,
    '9007199254740992': /too large/,
  });
});
