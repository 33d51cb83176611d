import assert from 'node:assert/strict';
import { test } from 'node:test';
import { betterOf, judge } from './ratio-check.ts';

const baseline = { at: 'then', machine: 'there', node: 'v24', ratios: { 'produce 1k': 0.4, 'consume 1k': 0.8 } };

function isGood(max: number): boolean | undefined {
  const ratios = { 'produce 1k': { median: 0.1, min: 0.01, max } };
  return judge(baseline, ratios).find(({ name }) => name === 'produce 1k')?.isGood;
}

test('a best round passes at 75% of the committed ratio, and fails below that', () => {
  for (const [max, verdict] of [
    [0.5, true],
    [0.4, true],
    [0.3001, true],
    [0.2999, false],
    [0, false],
    [Number.NaN, false],
  ] as const) {
    assert.equal(isGood(max), verdict, `${max}`);
  }
});

test('a figure that was not measured fails', () => {
  const verdicts = judge(baseline, { 'produce 1k': { median: 0.4, min: 0.4, max: 0.4 } });
  assert.deepEqual(
    verdicts.map(({ name, isGood }) => [name, isGood]),
    [
      ['produce 1k', true],
      ['consume 1k', false],
    ],
  );
});

test('a figure without a committed ratio is not checked', () => {
  const verdicts = judge({ ...baseline, ratios: {} }, { 'produce 1k': { median: 0.1, min: 0.1, max: 0.1 } });
  assert.deepEqual(verdicts, []);
});

test('combining two measurements keeps the better round of each figure', () => {
  const ratios = (produce: number, consume: number | undefined) => ({
    'produce 1k': { median: produce, min: produce, max: produce },
    ...(consume !== undefined && { 'consume 1k': { median: consume, min: consume, max: consume } }),
  });
  const best = betterOf(judge(baseline, ratios(0.2, undefined)), judge(baseline, ratios(0.1, 0.7)));
  assert.deepEqual(
    best.map(({ found, isGood }) => [found?.max, isGood]),
    [
      [0.2, false],
      [0.7, true],
    ],
  );
});
