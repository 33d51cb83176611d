import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Acknowledgments } from './acknowledgments.ts';

test('acknowledgments stay pending until they are taken, even if two share an offset', () => {
  const acknowledgments = new Acknowledgments();
  assert.equal(acknowledgments.endOf('all/0'), 0);
  acknowledgments.note('all/0', { producer: 1, offset: 4, value: '1-1', sentMs: 10 });
  acknowledgments.note('all/0', { producer: 1, offset: 2, value: '1-0', sentMs: 5 });
  acknowledgments.note('all/0', { producer: 2, offset: 2, value: '2-0', sentMs: 20 });
  acknowledgments.note('all/1', { producer: 1, offset: 7, value: '1-2', sentMs: 30 });
  assert.equal(acknowledgments.endOf('all/0'), 5);
  assert.deepEqual(acknowledgments.takeBelow('all/0', 4), [
    [2, '1-0'],
    [2, '2-0'],
  ]);
  assert.deepEqual(acknowledgments.takeBelow('all/0', 4), []);
  assert.deepEqual(acknowledgments.takeBelow('all/0', 5), [[4, '1-1']]);
  assert.equal(acknowledgments.endOf('all/1'), 8);
});

test('a partition is writable once each producer has an acknowledgment for a new send', () => {
  const acknowledgments = new Acknowledgments();
  const note = (producer: number, sentMs: number): void => {
    acknowledgments.note('all/0', { producer, offset: 0, value: '1-0', sentMs });
  };
  assert.equal(acknowledgments.hasSince('all/0', 0), false);
  acknowledgments.expect('all/0', 1);
  acknowledgments.expect('all/0', 2);
  note(1, 20);
  assert.equal(acknowledgments.hasSince('all/0', 5), false);
  note(2, 10);
  note(2, 6);
  assert.equal(acknowledgments.hasSince('all/0', 9), true);
  assert.equal(acknowledgments.hasSince('all/0', 10), false);
});
