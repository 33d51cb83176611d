import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Arrivals } from './arrivals.ts';

test('the newest arrivals start first, a few in each turn, and those that have left never do', async () => {
  const [arrivals, started] = [new Arrivals(), []];
  const sources = Array.from({ length: 12 }, () => new EventEmitter());
  for (const [index, source] of sources.entries()) arrivals.add(source, () => started.push(index));
  await setImmediate();
  assert.deepEqual(started.splice(0), [4, 5, 6, 7, 8, 9, 10, 11]);
  for (const index of [1, 11]) sources[index].emit('close');
  await setImmediate();
  assert.deepEqual(started, [0, 2, 3]);
});
