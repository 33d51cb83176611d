import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whenAborted } from './when-aborted.ts';

test('one signal listener runs each callback once, unless it was removed', () => {
  const controller = new AbortController();
  const { signal } = controller;
  let listeners = 0;
  const add = signal.addEventListener.bind(signal);
  signal.addEventListener = (...parameters: Parameters<typeof add>): void => {
    listeners++;
    add(...parameters);
  };
  const called: number[] = [];
  const stops = Array.from({ length: 10_000 }, (_, index) => whenAborted(signal, () => called.push(index)));
  for (const stop of stops.slice(2, -1)) stop();
  assert.deepEqual(called, []);
  controller.abort();
  assert.deepEqual(called, [0, 1, 9_999]);
  assert.equal(listeners, 1);
});

test('a callback that is removed by an earlier one does not run', () => {
  const controller = new AbortController();
  const called: string[] = [];
  whenAborted(controller.signal, () => {
    called.push('first');
    stop();
  });
  const stop = whenAborted(controller.signal, () => called.push('second'));
  controller.abort();
  assert.deepEqual(called, ['first']);
});
