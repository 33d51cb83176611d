import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Exposure } from './exposure.ts';
import { LeaderState } from './leader.ts';

/** Returns the leader of epoch 3, which started at offset 100. */
function leaderWith(inSyncReplicas: readonly number[]): LeaderState {
  return new LeaderState({
    localId: 1,
    leaderEpoch: 3,
    partitionEpoch: 7,
    replicas: [1, 2],
    inSyncReplicas,
    minInsyncReplicas: 1,
    endOffset: 100,
    durableEndOffset: 100,
    highWatermark: 100,
    nowMs: 0,
  });
}

test('a rollback invalidates the epoch if other replicas may have the records or may have replicated past them', () => {
  const cases = [
    { what: 'nobody was sent anything', isr: [1], sentTo: 110, durableEnd: 110, isSpoilt: false },
    { what: 'they were sent on', isr: [1], sentTo: 111, durableEnd: 110, isSpoilt: true },
    { what: 'another replica is in sync', isr: [1, 2], sentTo: 110, durableEnd: 110, isSpoilt: true },
    { what: 'they are of an earlier epoch', isr: [1], sentTo: 0, durableEnd: 99, isSpoilt: true },
  ];
  for (const { what, isr, sentTo, durableEnd, isSpoilt } of cases) {
    const exposure = new Exposure();
    exposure.onSent(sentTo);
    assert.equal(exposure.onRolledBack(durableEnd, leaderWith(isr)), sentTo, what);
    assert.equal(exposure.isSpoilt(3), isSpoilt, what);
    exposure.onEpoch(4);
    assert.equal(exposure.isSpoilt(3), false, what);
  }
});

test('rolled-back records do not count as sent in the next rollback', () => {
  const exposure = new Exposure();
  exposure.onSent(120);
  exposure.onRolledBack(110, undefined);
  assert.equal(exposure.isSpoilt(3), false, 'who does not lead spoils nothing');
  assert.equal(exposure.onRolledBack(110, leaderWith([1])), 110);
  assert.equal(exposure.isSpoilt(3), false);
});
