import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  collectNames,
  collectPair,
  collectPartitions,
  collectSetting,
  parseAcks,
  parseBrokerIds,
  parseDelay,
  parseEnd,
  parsePosition,
  parseStart,
  parseThrottle,
} from './parse.ts';

function refuses(parse, texts, pattern) {
  for (const text of texts) assert.throws(() => parse(text), pattern, text);
}

test('positions', () => {
  const starts = ['earliest', 'latest', '42', '-10', '@1700000000000'].map(parseStart);
  assert.deepEqual(starts, ['earliest', 'latest', 42, { back: 10 }, new Date(1_700_000_000_000)]);
  assert.deepEqual(['end', '7'].map(parseEnd), ['end', 7]);
  refuses(parseStart, ['', 'end', '1.5', '--1', '@', '@nonsense', '99999999999999999999'], /invalid/);
  refuses(parseStart, ['-2h', '2026-01-31'], /for a time, write @/);
  refuses(parsePosition, ['-1'], /expected earliest, latest, an offset/);
  refuses(parseEnd, ['latest'], /expected end/);
});

test('durations and rates', () => {
  assert.deepEqual(['250ms', '1.5s', '1h30m', '7d'].map(parseDelay), [250, 1500, 5_400_000, 604_800_000]);
  refuses(parseDelay, ['0', 's', '1y', '-1s', '25d'], /invalid duration/);
  for (const parse of [parseDelay, parseThrottle]) refuses(parse, ['7', '30000'], /needs a unit/);
  const rates = ['none', '7B', '64k', '1.5KiB', '64 MiB', '64MiB/s', '10M', '2gb', '100 B/s'].map(parseThrottle);
  assert.deepEqual(rates, [0, 7, 65_536, 1536, 2 ** 26, 2 ** 26, 10 * 2 ** 20, 2 ** 31, 100]);
  refuses(parseThrottle, ['0', 'M', '1x', '-1k', '1.5.1', '10Mbit'], /invalid/);
});

test('lists', () => {
  assert.deepEqual(collectPair('b=2=3', collectPair('a=')), [
    ['a', ''],
    ['b', '2=3'],
  ]);
  refuses(collectPair, ['=x', 'x'], /NAME=VALUE/);
  assert.deepEqual(collectSetting('segment.bytes = 64 MiB'), [['segment.bytes', '64 MiB']]);
  refuses((text) => collectSetting(text, [['a', '1']]), ['a=2'], /a is given twice/);
  assert.deepEqual(collectNames('b, c', ['a', 'b']), ['a', 'b', 'c']);
  assert.deepEqual(collectPartitions('4-5', collectPartitions('0, 2-3')), [0, 2, 3, 4, 5]);
  refuses(collectPartitions, ['a', '3-1', '0-999999', '99999999999999999999'], /invalid partition/);
  refuses(collectPartitions, ['', ','], /one or more values/);
  assert.deepEqual(parseBrokerIds('6, 4,5'), [6, 4, 5]);
});

test('acks', () => {
  assert.deepEqual(['none', 'leader', 'majority', 'all', '2'].map(parseAcks), ['none', 'leader', 'majority', 'all', 2]);
  refuses(parseAcks, ['0', '-1'], /invalid acks/);
});
