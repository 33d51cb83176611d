import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '../testing/hand-clock.ts';
import { pause } from './pause.ts';

test('a pause ends on its timer, its signal or a wakeup, and leaks no timer or listener', async () => {
  const listeners = new Set<() => void>();
  const listen = (wake: () => void) => {
    listeners.add(wake);
    return () => listeners.delete(wake);
  };
  const clock = new HandClock();
  const ends: readonly ((controller: AbortController) => void)[] = [
    () => clock.moveTo(clock.nowMs + 10),
    (controller) => controller.abort(),
    () => {
      for (const wake of listeners) wake();
    },
  ];
  for (const end of ends) {
    const controller = new AbortController();
    const paused = pause(clock.timers, 10, controller.signal, listen);
    assert.deepEqual([clock.timerCount, listeners.size], [1, 1]);
    end(controller);
    await paused;
    assert.deepEqual([clock.timerCount, listeners.size], [0, 0]);
  }
});

test('a pause returns immediately if the signal has already aborted', async () => {
  const clock = new HandClock();
  await pause(clock.timers, 10, AbortSignal.abort());
  assert.equal(clock.timerCount, 0);
});
