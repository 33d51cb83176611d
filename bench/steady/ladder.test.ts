import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { climb, highestSustained } from './ladder.ts';

const rungsOf = (rates, required = []) =>
  rates.map((perSecond) => ({ perSecond, isRequired: required.includes(perSecond) }));

/** A system whose rounds have these p99s, in order. */
const systemOf = (name, p99s) => ({ name, measure: async () => ({ p50: 1, p99: p99s.shift(), cores: 1 }) });

const ratesOf = (points, name) => points.filter(({ system }) => system === name).map(({ perSecond }) => perSecond);

test('each round reverses the order of the systems, and one drains before the next starts', async () => {
  const events = [];
  const systems = ['a', 'b'].map((name) => ({
    name,
    async measure({ perSecond }) {
      events.push(`${name}${perSecond}`);
      await nextTurn();
      events.push('.');
      return { p50: 1, p99: 1, cores: 1 };
    },
  }));
  await climb(systems, rungsOf([1, 2]), 2);
  assert.equal(events.join(''), 'a1.b1.b1.a1.a2.b2.b2.a2.');
});

test('an overloaded system is measured only at the required rates', async () => {
  const systems = [systemOf('slow', [300, 900]), systemOf('near', [10, 150, 299, 400])];
  const points = await climb(systems, rungsOf([1, 2, 3, 4, 5], [3]), 1);
  assert.deepEqual(ratesOf(points, 'slow'), [1, 3]);
  assert.deepEqual(ratesOf(points, 'near'), [1, 2, 3, 4]);
});

test('one disturbed round neither ends the climb nor lowers the sustained rate', async () => {
  const points = await climb([systemOf('a', [10, 5000, 10, 99, 99, 5000, 10, 100, 100])], rungsOf([1, 2, 3]), 3);
  assert.deepEqual(ratesOf(points, 'a'), [1, 2, 3]);
  assert.equal(highestSustained(points)?.perSecond, 2);
});
