import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '@fleetmq/shared/testing';
import { ReaderAdmission } from './reader-admission.ts';

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test('a slot passes to the next reader when it is released or expires, and owners take turns', async () => {
  const time = new HandClock();
  const readerAdmission = new ReaderAdmission({ timers: time.timers, placesMax: 2, placeMs: 100 });
  const many = { name: 'many' };
  const entered: string[] = [];
  const leave = new Map<string, () => void>();
  const enter = (name: string, owner: object): void => {
    void readerAdmission.enter(owner).then((left) => {
      entered.push(name);
      leave.set(name, left);
    });
  };
  for (const name of ['a', 'b', 'c', 'd']) enter(name, many);
  enter('other', {});
  await turn();
  assert.deepEqual(entered, ['a', 'b']);
  leave.get('a')?.();
  leave.get('a')?.();
  await turn();
  assert.deepEqual(entered, ['a', 'b', 'c']);
  time.moveTo(100);
  await turn();
  assert.deepEqual(entered, ['a', 'b', 'c', 'other', 'd']);
  leave.get('other')?.();
  leave.get('d')?.();
  await turn();
  assert.equal(time.timerCount, 0);
});
