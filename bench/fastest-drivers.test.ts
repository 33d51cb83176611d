import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fastestDrivers } from './fastest-drivers.ts';

function runOf(driver, rates, latenciesUs = []) {
  const phases = Object.fromEntries(Object.entries(rates).map(([phase, perSecond]) => [phase, { perSecond }]));
  return { driver, figures: { phases, latenciesUs } };
}

test('the fastest writer and the fastest reader are chosen separately', () => {
  const runs = [runOf('a', { produce: 90, consume: 60 }), runOf('b', { produce: 50, consume: 180 })];
  assert.deepEqual(fastestDrivers(runs), { writer: 'a', reader: 'b' });
});

test('one client is chosen for latency, by its median, and for calls, by its rate', () => {
  const latencies = [runOf('a', { latency: 500 }, [1, 8, 9]), runOf('b', { latency: 500 }, [2, 3, 99])];
  assert.deepEqual(fastestDrivers(latencies), { writer: 'b', reader: 'b' });
  assert.deepEqual(fastestDrivers([runOf('a', { calls: 1 }), runOf('b', { calls: 2 })]), { writer: 'b', reader: 'b' });
});

test('no client is chosen if every trial failed', () => {
  assert.equal(fastestDrivers([]), undefined);
});
