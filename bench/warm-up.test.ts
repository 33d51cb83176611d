import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hasLevelledOff, warmUp } from './warm-up.ts';

test('a JVM has levelled off once its rate has stopped rising and its compilers are nearly idle', () => {
  const judge = (rates, compilerShare) => hasLevelledOff(rates.map((perSecond) => ({ perSecond, compilerShare })));
  assert.equal(judge([10, 98, 102, 104], 0.02), true);
  assert.equal(judge([10, 98, 102, 110], 0.02), false);
  assert.equal(judge([10, 98, 102, 104], 0.2), false);
  assert.equal(judge([100, 100], 0), false);
});

test('one quiet pass between bursts of compiling does not end the warm-up', () => {
  const judge = (...shares) => hasLevelledOff(shares.map((compilerShare) => ({ perSecond: 100, compilerShare })));
  assert.equal(judge(0.1, 0.14, 0.04), false);
  assert.equal(judge(0.3, 0.06, 0.02, 0.02), true);
});

test('each load gets its own fastest client', async () => {
  const loadOf = (...rates) => rates.map((perSecond) => async () => ({ perSecond }));
  const [writes, reads] = [loadOf(1, 2), loadOf(4, 3)];
  assert.deepEqual(await warmUp({ scale: 1 }, { processes: [] }, 0, [writes, reads]), [writes[1], reads[0]]);
});
