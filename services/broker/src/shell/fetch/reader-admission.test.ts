import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '@fleetmq/shared/testing';
import { ReaderAdmission } from './reader-admission.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a slot passes to the next reader when it is released or expires, and owners take turns', async () => {
  const time = new HandClock();
  const readerAdmission = new ReaderAdmission({ timers: time.timers, placesMax: 3, placeMs: 100 });
  const many = { name: 'many' };
  const entered: string[] = [];
  const leave = new Map<string, () => void>();
  const enter = (name: string, owner: object): void => {
    void readerAdmission.enter(owner).then((left) => {
      entered.push(name);
      leave.set(name, left);
    });
  };
  for (const name of ['a', 'b', 'c', 'd', 'e', 'f']) {
    enter(name, many);
    await turn();
  }
  enter('other', {});
  enter('newest', many);
  await turn();
  assert.deepEqual(entered.splice(0), ['a', 'b', 'c']);
  leave.get('b')?.();
  leave.get('b')?.();
  await turn();
  assert.deepEqual(entered.splice(0), ['d']);
  time.moveTo(100);
  await turn();
  assert.deepEqual(entered.sort(), ['e', 'newest', 'other']);
  for (const name of entered) leave.get(name)?.();
  await turn();
  leave.get('f')?.();
  await turn();
  assert.equal(time.timerCount, 0);
});

test('a reader that arrives after hundreds of stalled ones waits for one slot only', async () => {
  const time = new HandClock();
  const readerAdmission = new ReaderAdmission({ timers: time.timers, placesMax: 4, placeMs: 100 });
  const entered: number[] = [];
  for (let reader = 0; reader <= 300; reader++) {
    void readerAdmission.enter({}).then(() => entered.push(reader));
    await turn();
  }
  time.moveTo(100);
  await turn();
  assert.deepEqual(
    entered.sort((left, right) => left - right),
    [0, 1, 2, 3, 4, 5, 6, 300],
  );
});
