import assert from 'node:assert/strict';
import { test } from 'node:test';
import { onStopSignals } from './stop-signals.ts';

test('one key press that arrives twice is one signal', (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const calls = [];
  onStopSignals(
    ['SIGUSR2'],
    () => calls.push(`first at ${nowMs}`),
    () => calls.push(`second at ${nowMs}`),
  );
  for (nowMs of [0, 0, 299, 300]) process.emit('SIGUSR2', 'SIGUSR2');
  assert.deepEqual(calls, ['first at 0', 'second at 300']);
});
