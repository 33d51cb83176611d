import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { DomainError } from '../errors/errors.ts';
import { silentLogger } from '../ports/ports.ts';
import { HandClock } from '../testing/hand-clock.ts';
import { Conditions } from './conditions.ts';
import { SupervisedTask } from './supervised-task.ts';

function setUp(round) {
  const hand = new HandClock();
  const lines = [];
  const log = (_fields, message) => lines.push(`${hand.nowMs} ${message}`);
  const logger = { ...silentLogger, warn: log, info: log };
  const conditions = new Conditions('broker 1', { clock: hand.clock, logger });
  const task = new SupervisedTask({ name: 'sweeping', clock: hand.clock, logger, conditions }, () => round(task));
  return { hand, task, lines, messages: () => conditions.list().map(({ message }) => message) };
}

test('a failing task backs off, logs once a minute, and has a condition until a round succeeds', async () => {
  const startsMs = [];
  const { hand, task, lines, messages } = setUp(async () => {
    startsMs.push(hand.nowMs);
    if (hand.nowMs < 70_000) throw new DomainError('STORAGE_FAILED', 'EIO');
  });
  for (; hand.nowMs < 70_000; hand.nowMs += 100) await assert.rejects(task.run(), { message: 'EIO' });
  assert.deepEqual(startsMs.slice(0, 9), [0, 200, 600, 1_400, 3_000, 6_200, 12_600, 22_600, 32_600]);
  assert.deepEqual(messages(), ['sweeping is failing on broker 1: EIO']);
  hand.moveTo(80_000);
  await task.run();
  assert.deepEqual(messages(), []);
  assert.deepEqual(lines, ['0 sweeping failed', '62600 sweeping failed', '80000 sweeping has resumed']);
});

test('rounds do not overlap, a stall counts from the last progress, and stopping waits for the round', async () => {
  const { promise, resolve } = Promise.withResolvers();
  let rounds = 0;
  const { hand, task, messages } = setUp(() => {
    rounds++;
    return promise;
  });
  task.tick();
  hand.moveTo(50_000);
  task.tick();
  task.progressed();
  hand.moveTo(109_999);
  assert.deepEqual(messages(), []);
  hand.moveTo(110_000);
  assert.deepEqual(messages(), ['sweeping is failing on broker 1: it has made no progress for 60 s']);
  const stopped = task.stop().then(() => 'stopped');
  assert.equal(await Promise.race([stopped, new Promise((done) => setImmediate(done))]), undefined);
  resolve();
  await stopped;
  task.tick();
  assert.deepEqual([rounds, messages()], [1, []]);
});

test('an item that fails holds up no other, and a bug is not taken for a failure', async () => {
  const done = [];
  const items = ['a', 'b', 'c'].map((name) => ({ name }));
  const { task } = setUp((self) =>
    self.forEach(items, async ({ name }) => {
      if (name !== 'b') throw new DomainError('DISK_FULL', 'no space');
      done.push(name);
    }),
  );
  await assert.rejects(task.run(), { code: 'DISK_FULL' });
  assert.deepEqual([task.problem, done], ['a and 1 more: no space', ['b']]);
  const buggy = setUp(() => Promise.reject(new TypeError('bug'))).task;
  await assert.rejects(buggy.run(), TypeError);
  assert.equal(buggy.problem, undefined);
});

/** Moves the clock a millisecond at a time, and lets the rounds that start there end. */
async function runUntil(hand, endMs) {
  while (hand.nowMs < endMs) {
    hand.moveTo(hand.nowMs + 1);
    await new Promise((done) => setImmediate(done));
  }
}

test('a started task waits its delay after each round, or the backoff if that is longer', async () => {
  const startsMs = [];
  const { hand, task } = setUp(async () => {
    startsMs.push(hand.nowMs);
    if (hand.nowMs === 110 || hand.nowMs === 310) throw new DomainError('STORAGE_FAILED', 'EIO');
  });
  task.start({ timers: hand.timers, delayMs: 100, firstDelayMs: 10 });
  await runUntil(hand, 200);
  task.wake();
  await runUntil(hand, 850);
  assert.deepEqual(startsMs, [10, 110, 310, 710, 810]);
  await task.stop();
  assert.equal(hand.timerCount, 0);
});

test('a wake-up during a round is kept, and `nextRound` waits for a round that starts later', async () => {
  const first = Promise.withResolvers();
  const startsMs = [];
  const { hand, task } = setUp(async () => {
    if (startsMs.push(hand.nowMs) === 1) return first.promise;
    throw new DomainError('DISK_FULL', 'no space');
  });
  task.start({ timers: hand.timers, delayMs: Number.POSITIVE_INFINITY });
  assert.equal(hand.timerCount, 0);
  task.wake(50);
  task.wake(5);
  await runUntil(hand, 10);
  const ended = task.nextRound();
  task.wake();
  first.resolve();
  await runUntil(hand, 500);
  assert.deepEqual([startsMs, (await ended).code], [[5, 12], 'DISK_FULL']);
});

test("the owner's signal stops the task, aborts its round and ends the wait for the next", async () => {
  const hand = new HandClock();
  const owner = new AbortController();
  const options = { name: 'sweeping', clock: hand.clock, logger: silentLogger, signal: owner.signal };
  const task = new SupervisedTask(options, (signal) => once(signal, 'abort'));
  const current = task.start({ timers: hand.timers, delayMs: 1 }).nextRound();
  hand.moveTo(1);
  const next = task.nextRound();
  owner.abort();
  assert.deepEqual([await current, (await next).code, hand.timerCount], [undefined, 'SHUTTING_DOWN', 0]);
});

test("a peer's shutdown is not reported, but its retries still back off", async () => {
  const startsMs = [];
  const { hand, task, lines } = setUp(async () => {
    startsMs.push(hand.nowMs);
    throw new DomainError('SHUTTING_DOWN', 'broker 2 is stopping');
  });
  task.start({ timers: hand.timers, delayMs: 0 });
  await runUntil(hand, 500);
  assert.deepEqual([startsMs, lines, task.problem], [[1, 201, 401], [], undefined]);
});
