import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ParkedReaders } from './parked-readers.ts';

test('each reader is woken once and in order, unless it has been removed', () => {
  const readers = new ParkedReaders();
  const woken = [];
  const park = (name) => readers.add(() => woken.push(name));
  const [removeFirst, , removeThird] = ['a', 'b', 'c'].map(park);
  removeFirst();
  removeThird();
  park('d');
  assert.equal(readers.size, 2);
  readers.wakeAll();
  readers.wakeAll();
  assert.deepEqual(woken, ['b', 'd']);
  assert.equal(readers.size, 0);
});

test('a reader that parks while it is woken waits for the next change', () => {
  const readers = new ParkedReaders();
  let wakeups = 0;
  const wake = () => {
    wakeups++;
    readers.add(wake);
  };
  readers.add(wake);
  readers.wakeAll();
  assert.deepEqual([wakeups, readers.size], [1, 1]);
});
