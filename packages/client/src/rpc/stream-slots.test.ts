import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { TestTime } from '../testing/test-time.ts';
import { StreamSlots } from './stream-slots.ts';

function setUp(count) {
  const time = new TestTime();
  const slots = new StreamSlots(
    () => count,
    () => undefined,
    time,
  );
  const open = new Map();
  const subscribe = (name, call = { signal: new AbortController().signal }) =>
    slots.run(call, async function* (signal) {
      open.set(name, signal);
      yield new Uint8Array(1);
      if (!signal.aborted) await once(signal, 'abort');
      throw new Error('aborted');
    });
  return { time, subscribe, running: () => [...open].filter(([, { aborted }]) => !aborted).map(([name]) => name) };
}

test('subscriptions take turns only while some are waiting, and a turn ends without an error', async () => {
  const { time, subscribe, running } = setUp(2);
  const first = Array.fromAsync(subscribe('a'));
  await time.pass(100);
  void Array.fromAsync(subscribe('b'));
  await time.pass(950);
  void Array.fromAsync(subscribe('c'));
  await time.pass(10);
  assert.deepEqual(running(), ['a', 'b']);
  await time.pass(1000);
  assert.deepEqual(running(), ['b', 'c']);
  void Array.fromAsync(subscribe('d'));
  void Array.fromAsync(subscribe('e'));
  await time.pass(200);
  assert.deepEqual(running(), ['d', 'e']);
  assert.equal((await first).length, 1);
});

test('a consumer that has stopped reading loses its slot, and one that waits is kept alive or may leave', async () => {
  const { time, subscribe, running } = setUp(1);
  await subscribe('stalled').next();
  const leaving = new AbortController();
  const left = assert.rejects(subscribe('leaving', { signal: leaving.signal }).next(), { code: 'CANCELLED' });
  let signsOfLife = 0;
  void subscribe('second').next();
  void subscribe('third', { signal: new AbortController().signal, onData: () => signsOfLife++ }).next();
  leaving.abort();
  await Promise.all([left, time.pass(1000)]);
  assert.deepEqual(running(), ['third']);
  assert.ok(signsOfLife > 0);
});

test('queries keep their slots, but leave one for subscriptions to share', async () => {
  const { time, subscribe, running } = setUp(2);
  const first = new AbortController();
  const query = (name, { signal } = new AbortController()) => subscribe(name, { signal, keepsSlot: true }).next();
  await query('query', first);
  await assert.rejects(query('refused'), { code: 'LIMIT_EXCEEDED', message: /https/ });
  for (const name of ['a', 'b', 'c']) void subscribe(name).next();
  await time.pass(1000);
  assert.deepEqual(running(), ['query', 'c']);
  first.abort();
  await query('next');
  assert.deepEqual(running(), ['c', 'next']);
});
