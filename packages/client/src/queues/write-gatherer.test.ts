import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WriteGatherer } from './write-gatherer.ts';

test('chunks are sent at once after a pause or when one is urgent, and otherwise together, always in order', () => {
  const state = { nowMs: 0, timer: undefined };
  const after = (delayMs, run) => {
    state.timer = { delayMs, run };
    return { cancel: () => Object.assign(state, { timer: undefined }) };
  };
  const gatherer = new WriteGatherer({ clock: { monotonicMs: () => state.nowMs }, timers: { after } });
  const sent = [];
  const add = (chunk, isUrgent = false) => void gatherer.add(async () => sent.push(chunk), isUrgent);

  add('a');
  state.nowMs = 3;
  add('b');
  add('c');
  assert.deepEqual([sent.join(''), state.timer.delayMs], ['a', 7]);
  state.timer.run();
  add('d');
  assert.equal(sent.join(''), 'abc');
  add('e', true);
  assert.deepEqual([sent.join(''), state.timer], ['abcde', undefined]);
  state.nowMs = 13;
  add('f');
  assert.equal(sent.join(''), 'abcdef');
});
