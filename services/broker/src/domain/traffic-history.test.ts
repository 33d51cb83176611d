import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TrafficHistory } from './traffic-history.ts';

const recordRates = (history, wallMs, count) =>
  history.samples(wallMs, count).map(({ endMs, perSecond }) => [endMs, perSecond.recordsIn]);

test('samples cover complete intervals only, and idle ones have a rate of 0', () => {
  const history = new TrafficHistory(3);
  history.at(100_000).recordsIn += 10;
  history.at(104_999).recordsIn += 40;
  history.at(110_000).recordsIn += 5;
  history.at(115_000).recordsIn += 999;
  assert.deepEqual(recordRates(history, 117_000, 3), [
    [105_000, 10],
    [110_000, 0],
    [115_000, 1],
  ]);
});

test('a slot from an earlier round is ignored, even after the clock has stepped back', () => {
  const history = new TrafficHistory(3);
  history.at(100_000).recordsIn += 50;
  assert.deepEqual(recordRates(history, 125_000, 1), [[125_000, 0]]);
  history.at(80_000).recordsIn += 5;
  assert.deepEqual(recordRates(history, 85_000, 1), [[85_000, 1]]);
});

test('the average includes the current interval, and falls to 0 without further traffic', () => {
  const history = new TrafficHistory(2);
  history.at(100_000).bytesOut += 60;
  history.at(111_000).bytesOut += 60;
  assert.deepEqual(
    [112_000, 120_000, 125_000].map((wallMs) => history.average(wallMs).bytesOut),
    [10, 6, 0],
  );
});
