import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Queue, QueueCoordinator } from '@fleetmq/coordinator';
import { WorkerSilence } from './worker-silence.ts';

/** A queue whose worker `w` has one job, with a lease of 6 s. */
function start() {
  const settings = { leaseMs: 6_000, attempts: 3, keepResultsMs: 0, deduplicationMs: 0 };
  const moment = { nowMs: 0, wallMs: 1, settings };
  const queue = new Queue(new QueueCoordinator().open('t'), {}, moment, () => undefined);
  const silence = new WorkerSilence(queue, 0);
  queue.add({ partition: 0, offset: 0, key: 0, id: '', addedMs: 1, dueMs: 0, error: '' });
  queue.lease({ workerId: 'w', requestId: 1 }, 1, moment, () => 1);
  /** Returns whether the worker still has its job. */
  function tick(count, stepMs = 1_000, skippedMs = 0) {
    for (let index = 0; index < count; index++) {
      moment.nowMs += stepMs;
      silence.observe(moment, skippedMs);
      silence.expireExcused(moment);
      queue.advance(moment);
    }
    return queue.index.workers.has('w');
  }
  return { silence, moment, tick };
}

test('a pause grants one fresh lease', () => {
  const { tick } = start();
  assert.deepEqual([tick(1, 22_000), tick(5), tick(1)], [true, true, false]);
});

test('a lease outlasts a stalled commit', () => {
  const { silence, moment, tick } = start();
  silence.onCommitStarted();
  assert.equal(tick(30), true);
  silence.onCommitEnded(moment);
  assert.deepEqual([tick(4), tick(2)], [true, false]);
});

test('on a broker that keeps pausing, a worker keeps its job only as long as it calls', () => {
  const { silence, moment, tick } = start();
  for (let round = 0; round < 10; round++) {
    assert.equal(tick(1, 7_000), true);
    silence.onPoll('w', moment.nowMs);
  }
  assert.equal(tick(5, 7_000), false);
});

test("a disk that is always slow does not keep a dead worker's job", () => {
  const { silence, moment, tick } = start();
  for (let round = 0; round < 6; round++) {
    silence.onCommitStarted();
    tick(3);
    silence.onCommitEnded(moment);
  }
  assert.equal(tick(1), false);
});

test('a dropped connection is forgiven only after a pause', () => {
  for (const [stepMs, overdue] of [
    [1_000, ['w']],
    [22_000, []],
  ]) {
    const { silence, moment, tick } = start();
    silence.onPoll('other', 0);
    silence.onDropped('w', 1_000, moment);
    tick(1, stepMs);
    assert.deepEqual(silence.takeDropped(moment.nowMs, true), overdue);
  }
});

test("advancing a test's clock is not a pause", () => {
  assert.equal(start().tick(1, 22_000, 22_000), false);
});
