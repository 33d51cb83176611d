import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RoundFailures } from './round-failures.ts';

/** Fails one round per second, and returns the seconds at which a change was reported. */
function reportsOf(fail, failures = new RoundFailures()) {
  return Array.from({ length: 130 }, (_, index) => index + 1).filter((second) => fail(failures, second * 1_000));
}

test('a refused upload or a silent broker becomes the problem only if it lasts, and a hold at once', () => {
  const interrupted = (cause) => (failures, nowMs) => failures.onInterrupted({ cause, message: cause }, nowMs);
  const refused = (failures, nowMs) => failures.onEnded('failed', 'full', nowMs);
  const kinds = [refused, interrupted('peer'), interrupted('store'), interrupted('hold')];
  assert.deepEqual(
    kinds.map((fail) => reportsOf(fail)),
    [[3], [7], [1], [1]],
  );
});

test('a problem is reported once a minute as its text changes, and keeps its start until a round succeeds', () => {
  const failures = new RoundFailures();
  const fail = (_, nowMs) => failures.onInterrupted({ cause: 'store', message: `object ${nowMs}` }, nowMs);
  assert.deepEqual(reportsOf(fail, failures), [1, 61, 121]);
  assert.equal(failures.onInterrupted({ cause: 'hold', message: 'older disks' }, 131_000), 'held');
  assert.equal(failures.problemSinceMs, 1_000);
  assert.equal(failures.onEnded('complete', undefined, 132_000), 'resumed');
  assert.equal(failures.problem, undefined);
});
