import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { relaying } from './relaying.ts';

/** Relays what `next` returns, and notes what is cleaned up. */
function relayOf(next) {
  const ends = [];
  const source = { next, return: async () => void ends.push('source') };
  const values = relaying(async function* (relay) {
    try {
      yield* relay(source);
    } finally {
      ends.push('scope');
    }
  });
  return { values, ends };
}

test('it returns the values in order, and then ends its scope', async () => {
  const left = [1, 2];
  const { values, ends } = relayOf(async () => ({ done: left.length === 0, value: left.shift() }));
  assert.deepEqual([await Array.fromAsync(values), ends], [[1, 2], ['scope']]);
});

test('it closes its source when its reader leaves, and when that source fails', async () => {
  const left = relayOf(async () => ({ value: 1 }));
  for await (const _ of left.values) break;
  const failed = relayOf(() => Promise.reject(new Error('failed')));
  await assert.rejects(failed.values.next(), /failed/);
  for (const { ends } of [left, failed]) assert.deepEqual(ends, ['source', 'scope']);
});

test('it keeps no value while it waits for the next', async () => {
  setFlagsFromString('--expose-gc');
  const results = [{ value: {} }];
  const { values } = relayOf(async () => results.pop() ?? new Promise(() => undefined));
  const first = await values.next().then(({ value }) => new WeakRef(value));
  void values.next();
  await nextTurn();
  runInNewContext('gc')();
  assert.deepEqual([first.deref(), typeof values.next], [undefined, 'function']);
});

test('it cleans up only after the read in flight', async () => {
  const read = Promise.withResolvers();
  const { values, ends } = relayOf(() => read.promise);
  const [next, left] = [values.next(), values.return()];
  await nextTurn();
  assert.deepEqual(ends, []);
  read.resolve({ value: 1 });
  await left;
  assert.deepEqual([await next, ends], [{ value: 1 }, ['source', 'scope']]);
});
