import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { watchJoinedSignals } from './joined-signals.ts';

const listenersOf = (signal: AbortSignal): number => getEventListeners(signal, 'abort').length;

function listenedTo(): AbortSignal {
  const joined = AbortSignal.any([new AbortController().signal]);
  joined.addEventListener('abort', () => undefined);
  return joined;
}

test("the listeners of a finished run's joined signals are removed, and other signals keep theirs", () => {
  const before = listenedTo();
  const first = watchJoinedSignals();
  const second = watchJoinedSignals();
  const joined = listenedTo();
  first[Symbol.dispose]();
  assert.equal(listenersOf(joined), 1, 'another run goes on');
  second[Symbol.dispose]();
  assert.equal(listenersOf(joined), 0);
  assert.equal(listenersOf(before), 1);
  assert.equal(listenersOf(listenedTo()), 1);
});
