import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RoundState } from './round-state.ts';

const limits = { intervalMs: 1_000, retentionMs: 3_600_000 };
const at = (startedAtMs, demand) => ({ startedAtMs, demand });
const random = { next: () => 0.999 };

/** A term that began at 0 with a complete point. */
function running() {
  const state = new RoundState(limits);
  state.onTermBegun(true, 0);
  state.onPublished(at(0));
  state.onComplete(at(0));
  return state;
}

function timesWhen(isTrue) {
  return Array.from({ length: 130 }, (_, index) => index + 1).filter((second) => isTrue(second * 1_000));
}

test('an idle backup uses the store once in 60 intervals, and a young term whenever its age has doubled', () => {
  const checksWith = (brokerCount) => {
    const state = running();
    return timesWhen((nowMs) => {
      if (!state.mustCheck(at(nowMs), brokerCount)) return false;
      state.onChecked(nowMs);
      if (state.mustPublish(at(nowMs), 'complete', false, nowMs)) state.onPublished(at(nowMs));
      return true;
    });
  };
  assert.deepEqual(checksWith(1), [60, 120]);
  assert.deepEqual(checksWith(3), [1, 2, 4, 8, 16, 32, 60, 120]);
});

test('an incomplete round is published only after 30 s, even on demand', () => {
  const state = running();
  assert.equal(timesWhen((nowMs) => state.mustPublish(at(nowMs, 'publish'), 'failed', true, nowMs))[0], 30);
  assert.equal(state.mustPublish(at(1, 'publish'), 'complete', false, 1), true);
  assert.equal(state.mustPublish(at(1, 'check'), 'complete', false, 1), false);
});

test('a refused upload or a silent broker becomes the problem only if it lasts, and a hold at once', () => {
  const roundsUntilProblem = (fail) => {
    const state = running();
    return timesWhen((nowMs) => fail(state, nowMs) !== undefined)[0];
  };
  const interrupted = (cause) => (state, nowMs) => state.onInterrupted({ cause, message: cause }, nowMs);
  assert.equal(
    roundsUntilProblem((state, nowMs) => state.onEnded('failed', 'full', nowMs)),
    3,
  );
  assert.deepEqual(['peer', 'store', 'hold'].map(interrupted).map(roundsUntilProblem), [7, 1, 1]);
});

test('a problem is reported once a minute as its text changes, and ends only with a round that writes', () => {
  const state = running();
  const fail = (nowMs) => state.onInterrupted({ cause: 'store', message: `object ${nowMs}` }, nowMs);
  assert.deepEqual(timesWhen(fail), [1, 61, 121]);
  assert.equal(state.onInterrupted({ cause: 'hold', message: 'older disks' }, 131_000), 'held');
  assert.deepEqual([state.problemSinceMs, state.demandOf([])], [1_000, 'publish']);
  assert.equal(state.onEnded('complete', undefined, 132_000), 'resumed');
  assert.deepEqual([state.problem, state.demandOf([]), state.demandOf(['check'])], [undefined, undefined, 'check']);
});

test('the next round follows the interval, a backlog at once, and a failure within the interval', () => {
  const state = running();
  const delayAfter = (outcome) => {
    state.onEnded(outcome, undefined, 300);
    return state.delayMs(0, 300, random);
  };
  assert.deepEqual([delayAfter('complete'), delayAfter('behind')], [700, 0]);
  const delays = Array.from({ length: 10 }, () => delayAfter('failed'));
  assert.ok(delays[0] <= 400 && delays[9] > 900 && delays[9] <= 1_000, delays.join());
});

test('an override lasts until a round is complete', () => {
  const state = running();
  state.isForced = true;
  state.onPublished(at(1));
  state.onEnded('behind', undefined, 1);
  assert.equal(state.isForced, true);
  state.onComplete(at(2));
  assert.equal(state.isForced, false);
});
