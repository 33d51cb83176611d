import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { runUntilDeadline } from './test-deadline.ts';
import { rotate } from './test-priority.ts';

/** These take from 10 s to 5 min, and about 52 min of each worker's time together. */
const recordedMs = new Map(Array.from({ length: 60 }, (_, n) => [`${n}.test.ts`, 10_000 + 5_000 * ((n * 7) % 60)]));
const files = [...recordedMs.keys()];
const deadlineMs = 55 * 60_000;

test('every file runs if all fit, from the longest to the shortest', async () => {
  const { started } = await simulate({ slowdown: 1, commitCount: 1 });
  assert.deepEqual(
    started,
    files.toSorted((left, right) => recordedMs.get(right) - recordedMs.get(left)),
  );
});

test('a machine that is twice as slow uses its time, ends by the deadline, and runs every file within five commits', async () => {
  const missing = new Set(files);
  for (let commitCount = 1_000; commitCount < 1_005; commitCount++) {
    const { started, endMs } = await simulate({ slowdown: 2, commitCount });
    assert.ok(started.length < files.length);
    assert.ok(endMs > 0.95 * deadlineMs && endMs < 1.01 * deadlineMs, `the run has ended after ${endMs} ms`);
    for (const file of started) missing.delete(file);
  }
  assert.deepEqual([...missing], []);
});

/** Runs the files on virtual time. */
async function simulate({ slowdown, commitCount }) {
  let nowMs = 0;
  const started = [];
  const endings = [];
  const run = (file) => {
    const tookMs = slowdown * recordedMs.get(file);
    started.push(file);
    return new Promise((resolve) => endings.push({ atMs: nowMs + tookMs, end: () => resolve(tookMs) }));
  };
  const done = runUntilDeadline({
    files: rotate(files, commitCount),
    recordedMsOf: (file) => recordedMs.get(file),
    leftMs: () => deadlineMs - nowMs,
    run,
  });
  while (endings.length > 0) {
    const { atMs, end } = endings.sort((left, right) => left.atMs - right.atMs).shift();
    nowMs = atMs;
    end();
    await turn();
  }
  await done;
  return { started, endMs: nowMs };
}
