import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '@fleetmq/shared';
import { testSeed } from '@fleetmq/shared/testing/seed';
import { Turns } from './turns.ts';

const assigned = (turns) => Object.fromEntries(turns.assign());

test('one queue gets every slot, and gives each up until the others have as many', () => {
  const turns = new Turns(4);
  turns.want('busy', 1_000);
  assert.deepEqual(assigned(turns), { busy: 4 });
  turns.want('other', 1_000);
  const order = [1, 2, 3].map(() => {
    turns.release('busy', 1);
    return assigned(turns);
  });
  assert.deepEqual(order, [{ other: 1 }, { other: 1 }, { busy: 1 }]);
});

test('queues that outnumber the slots take turns, and keep their place when they want more', () => {
  const turns = new Turns(1);
  for (const queue of 'abc') turns.want(queue, 1_000);
  let order = '';
  for (let count = 0; count < 7; count++) {
    turns.want('c', 2_000);
    const [queue] = turns.assign().keys();
    order += queue;
    turns.release(queue, 1);
  }
  assert.equal(order, 'abcabca');
});

test('after a resize, nothing is assigned or taken until the surplus is released', () => {
  const turns = new Turns(4);
  assert.equal(turns.take('a', 5), 4);
  turns.setSlotCount(2);
  turns.want('b', 5);
  turns.release('a', 2);
  assert.deepEqual([assigned(turns), turns.take('b', 1)], [{}, 0]);
  turns.release('a', 1);
  assert.deepEqual(assigned(turns), { b: 1 });
  assert.throws(() => turns.release('a', 2), /did not hold/);
});

test('in random histories, no slot is wasted or overbooked, and a queue without a slot is passed at most once by each other', () => {
  const random = seededRandom(testSeed);
  const below = (count) => Math.floor(random.next() * count);
  for (let history = 0; history < 200; history++) {
    const slotCount = 1 + below(8);
    const turns = new Turns(slotCount);
    const queues = Array.from({ length: 1 + below(12) }, () => ({ held: 0, wanted: 0, passedBy: new Set() }));
    for (let step = 0; step < 300; step++) {
      const changed = queues[below(queues.length)];
      if (changed.held > 0 && below(3) > 0) {
        turns.release(changed, 1);
        changed.held--;
      } else {
        changed.wanted = below(6);
        turns.want(changed, changed.wanted);
      }
      const slots = turns.assign();
      for (const [queue, count] of slots) {
        queue.held += count;
        queue.wanted -= count;
        assert.ok(queue.wanted >= 0);
      }
      const heldCount = queues.reduce((sum, { held }) => sum + held, 0);
      assert.equal(turns.freeCount, slotCount - heldCount);
      assert.ok(heldCount === slotCount || (heldCount < slotCount && queues.every(({ wanted }) => wanted === 0)));
      for (const waiting of queues) {
        if (waiting.wanted === 0 || waiting.held > 0) waiting.passedBy.clear();
        if (waiting.wanted === 0) continue;
        for (const served of slots.keys()) {
          assert.ok(served.held <= waiting.held + 1, 'a queue with more slots was preferred');
          if (waiting.held > 0) continue;
          assert.ok(!waiting.passedBy.has(served), 'a queue was passed twice');
          waiting.passedBy.add(served);
        }
      }
    }
  }
});
