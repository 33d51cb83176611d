import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '@fleetmq/shared/testing';
import { Alarm } from './alarm.ts';

function start(time: HandClock, next: (nowMs: number) => number = () => Number.POSITIVE_INFINITY) {
  const rings: number[] = [];
  const onRing = (nowMs: number): number => {
    rings.push(nowMs);
    return next(nowMs);
  };
  return { rings, alarm: new Alarm({ clock: time.clock, timers: time.timers, onRing }) };
}

test('the alarm fires once, at the earliest requested time', () => {
  const time = new HandClock();
  const { alarm, rings } = start(time);
  assert.equal(time.timerCount, 0);
  alarm.at(50);
  alarm.within(20);
  alarm.at(40);
  assert.equal(time.timerCount, 1);
  time.moveTo(19);
  assert.deepEqual(rings, []);
  time.moveTo(20);
  time.moveTo(100);
  assert.deepEqual(rings, [20]);
  assert.equal(time.timerCount, 0);
  alarm.at(90);
  time.moveTo(100);
  assert.deepEqual(rings, [20, 100], 'a time that is over is now');
});

test('the alarm fires again when its callback requests it, and can be set while it is firing', () => {
  const time = new HandClock();
  const { alarm, rings } = start(time, (nowMs) => {
    if (nowMs === 10) alarm.at(15);
    return nowMs < 30 ? nowMs + 10 : Number.POSITIVE_INFINITY;
  });
  alarm.at(10);
  for (let nowMs = 1; nowMs < 100; nowMs++) time.moveTo(nowMs);
  assert.deepEqual(rings, [10, 15, 25, 35]);
});

test('a disposed alarm is never set again', () => {
  const time = new HandClock();
  const { alarm, rings } = start(time);
  alarm.at(10);
  alarm[Symbol.dispose]();
  alarm.at(20);
  time.moveTo(100);
  assert.deepEqual(rings, []);
  assert.equal(time.timerCount, 0);
});
