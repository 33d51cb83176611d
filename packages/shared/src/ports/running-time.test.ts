import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '../testing/hand-clock.ts';
import { afterRunning, PauseDetector, peerClock, runningClock } from './running-time.ts';

test('running time follows the monotonic clock while ticks arrive, and stops while one is overdue', () => {
  const detector = new PauseDetector(0);
  detector.tick(100);
  detector.tick(290);
  assert.deepEqual(
    [300, 490, 60_000].map((nowMs) => detector.runningMs(nowMs)),
    [300, 490, 490],
  );
  detector.tick(60_000);
  assert.deepEqual(
    [60_000, 60_050].map((nowMs) => detector.runningMs(nowMs)),
    [490, 540],
  );
});

test('running time advances in a process that stalls in every turn, so a dead peer still times out', () => {
  const detector = new PauseDetector(0);
  for (let turn = 1; turn <= 10; turn++) detector.tick(turn * 5_000);
  assert.equal(detector.runningMs(50_000), 10 * PauseDetector.gapMaxMs);
});

test('a timer waits out the time that a pause took from it, and can be cancelled meanwhile', () => {
  const time = new HandClock();
  let pausedMs = 0;
  const ports = { timers: time.timers, clock: { ...time.clock, runningMs: () => time.nowMs - pausedMs } };
  const fired: string[] = [];
  afterRunning(ports, 1_000, () => fired.push('kept'));
  const cancelled = afterRunning(ports, 1_000, () => fired.push('cancelled'));
  pausedMs = 4_600;
  time.moveTo(5_000);
  cancelled.cancel();
  time.moveTo(5_599);
  assert.deepEqual(fired, []);
  time.moveTo(5_600);
  assert.deepEqual([fired, time.timerCount], [['kept'], 0]);
});

test("a test's advance counts for clients, but not for nodes", () => {
  const clock = { monotonicMs: () => 900, runningMs: () => 700, skippedMs: () => 600, wallMs: () => 0 };
  assert.deepEqual([runningClock(clock).monotonicMs(), peerClock(clock).monotonicMs()], [700, 100]);
});
