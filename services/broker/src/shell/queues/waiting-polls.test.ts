import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '@fleetmq/shared/testing';
import { WaitingPolls } from './waiting-polls.ts';

/** Starts a wait for each `maxJobs`. The worker IDs are the indexes. */
function start(...maxJobsList) {
  const polls = new WaitingPolls('q', new HandClock().timers);
  for (const [workerId, maxJobs] of maxJobsList.entries())
    void polls.wait({ workerId, maxJobs }, { signals: () => [] }, 10_000);
  return { polls, waiting: () => Array.from(polls, ({ poll }) => poll.workerId) };
}

test('each ready job wakes one watcher, and no poll that would lease', () => {
  const { polls, waiting } = start(1, 0, 0, 0, 0);
  polls.offer(1, 0);
  polls.offer(1, 1);
  assert.deepEqual(waiting(), [0, 2, 3, 4]);
  polls.offer(2, 2);
  assert.deepEqual(waiting(), [0, 3, 4]);
  polls.onLeased(2);
  polls.offer(1, 1_000);
  assert.deepEqual([waiting(), polls.watcherCount], [[0, 4], 1]);
});

test('a job that the woken watcher does not lease wakes all the others', () => {
  const { polls, waiting } = start(0, 0, 0);
  const againMs = polls.offer(1, 100);
  assert.equal(polls.offer(1, againMs - 1), againMs);
  assert.deepEqual(waiting(), [1, 2]);
  assert.equal(polls.offer(1, againMs), Number.POSITIVE_INFINITY);
  assert.deepEqual(waiting(), []);
});

test('an offer ends when its job is gone', () => {
  const { polls, waiting } = start(0, 0, 0);
  polls.offer(1, 0);
  assert.equal(polls.offer(0, 1), Number.POSITIVE_INFINITY);
  polls.offer(1, 1_000);
  assert.deepEqual(waiting(), [2]);
});
