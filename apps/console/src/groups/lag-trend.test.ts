import assert from 'node:assert/strict';
import { test } from 'node:test';
import { trendOf } from './lag-trend.ts';

const trend = (...lags) => trendOf(lags.map((lag, index) => ({ atMs: index * 2_000, lag })));

test('estimates when a shrinking lag reaches zero', () => {
  assert.deepEqual(trend(1_000, 900, 800, 700), { kind: 'shrinking', perSecond: 50, catchUpMs: 14_000 });
  assert.deepEqual(trend(0, 20, 40, 60), { kind: 'growing', perSecond: 10 });
});

test('gives no estimate from too few samples, a constant lag or the sawtooth of periodic commits', () => {
  const trends = [
    trend(),
    trend(9, 5),
    trend(5, 0),
    trend(7, 7, 7, 7, 7, 7, 7, 7),
    trend(100, 300, 500, 200, 400, 100, 300, 500),
  ];
  assert.deepEqual(
    trends.map(({ kind }) => kind),
    ['measuring', 'measuring', 'caught up', 'steady', 'steady'],
  );
});

test('only the last minute counts', () => {
  const growing = Array.from({ length: 200 }, (_, index) => index * 100);
  const shrinking = Array.from({ length: 31 }, (_, index) => 20_000 - index * 10);
  assert.equal(trend(...growing, ...shrinking).kind, 'shrinking');
});

test('readings from before the last member left do not count', () => {
  const samples = [900, 700, 500, 300, 300].map((lag, index) => ({ atMs: index * 2_000, lag, hasMembers: index < 4 }));
  assert.deepEqual([trendOf(samples.slice(0, 4)).kind, trendOf(samples).kind], ['shrinking', 'measuring']);
});

test('rare readings still give a trend', () => {
  const samples = [0, 1, 2, 3].map((index) => ({ atMs: index * 30_000, lag: index * 60 }));
  assert.deepEqual(trendOf(samples), { kind: 'growing', perSecond: 2 });
});
