import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemberProgress } from './member-progress.ts';

const waiting = { waitingSinceMs: 0, isCommitting: true, isHeldUp: false };
const heldUp = { ...waiting, isHeldUp: true };

function member(rules = {}, joined = { rebalanceTimeoutMs: 5_000, sessionTimeoutMs: 5_000 }) {
  const progress = new MemberProgress({ processingTimeoutMs: undefined, uncommittedMax: undefined, ...rules });
  progress.joined = joined;
  return progress;
}

test('processing_timeout counts from the last commit or outage, and not while everything is committed', () => {
  const progress = member({ processingTimeoutMs: 20_000 });
  assert.equal(progress.judge(waiting, 19_999), undefined);
  assert.deepEqual(progress.judge(waiting, 20_000), { timeoutMs: 20_000, isFatal: true });
  assert.equal(progress.judge({ ...waiting, waitingSinceMs: undefined }, 20_000), undefined);
  progress.noteOutage(19_000);
  assert.equal(progress.judge(waiting, 38_999), undefined);
  assert.equal(progress.judge(waiting, 39_000).isFatal, true);
});

test('with max_uncommitted, the session timeout starts only when the member holds up its stream', () => {
  const progress = member({ uncommittedMax: 100 });
  assert.deepEqual(progress.judge(waiting, 600_000), { timeoutMs: 5_000, isFatal: false });
  assert.equal(progress.judge(heldUp, 601_000).isFatal, false);
  assert.equal(progress.judge(heldUp, 605_999).isFatal, false);
  assert.equal(progress.judge(heldUp, 606_000).isFatal, true);
  assert.equal(progress.judge({ ...heldUp, waitingSinceMs: 606_000 }, 607_000), undefined);
});

test('a live feed is reported only once it has stopped reading', () => {
  const progress = member();
  assert.equal(progress.judge({ ...waiting, isCommitting: false }, 600_000), undefined);
  assert.equal(progress.judge({ ...heldUp, isCommitting: false }, 601_000), undefined);
  assert.equal(progress.judge({ ...heldUp, isCommitting: false }, 606_000).isFatal, false);
});
