import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Queue, QueueCoordinator } from '@fleetmq/coordinator';
import { WorkerSilence } from './worker-silence.ts';

/** A queue whose worker `w` has one job, with a lease of 6 s. */
function start() {
  const settings = { leaseMs: 6_000, attempts: 3, keepResultsMs: 0, deduplicationMs: 0 };
  const moment = { nowMs: 0, runningMs: 0, wallMs: 1, settings };
  const queue = new Queue(new QueueCoordinator().open('t'), {}, moment, () => undefined);
  const silence = new WorkerSilence(queue, 0);
  queue.add({ partition: 0, offset: 0, key: 0, id: '', addedMs: 1, dueMs: 0, error: '' });
  queue.lease({ workerId: 'w', requestId: 1 }, 1, moment, () => 1);
  /** Returns whether the worker still has its job. */
  function tick(count, stepMs = 1_000, skippedMs = 0) {
    for (let index = 0; index < count; index++) {
      moment.nowMs += stepMs;
      moment.runningMs += stepMs;
      silence.observe(moment, skippedMs);
      silence.expireExcused(moment);
      queue.advance(moment);
    }
    return queue.index.workers.has('w');
  }
  return { silence, moment, tick };
}

test('a pause does not count toward a lease', () => {
  const { moment, tick } = start();
  assert.equal(tick(2), true);
  moment.nowMs += 22_000;
  assert.deepEqual([tick(3), tick(1)], [true, false]);
});

test('a lease outlasts a stalled commit', () => {
  const { silence, moment, tick } = start();
  silence.onCommitStarted();
  assert.equal(tick(30), true);
  silence.onCommitEnded(moment);
  assert.deepEqual([tick(4), tick(2)], [true, false]);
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

test('a dropped connection is forgiven only after a stalled commit', () => {
  for (const isStalled of [false, true]) {
    const { silence, moment, tick } = start();
    silence.onPoll('other', 0);
    silence.onDropped('w', 1_000, moment);
    if (isStalled) silence.onCommitStarted();
    tick(3);
    assert.deepEqual(silence.takeDropped(moment.runningMs, true), isStalled ? [] : ['w']);
  }
});

test("advancing a test's clock during a commit is not a stall", () => {
  const { silence, tick } = start();
  silence.onCommitStarted();
  assert.equal(tick(1, 22_000, 22_000), false);
});
