import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QueueStates } from './queue-states.ts';

test('a plan has only the offsets of a state, however small it is', () => {
  const states = new QueueStates({ isInPlan: false });
  const range = {
    startOffset: 0,
    endOffset: 5,
    baseEndOffset: 0,
    chunkEndOffset: 0,
    firstRound: 1,
    lastRound: 1,
    rewrittenRound: 0,
  };
  const sizes = [45_000, 4];
  for (const [offset, size] of sizes.entries()) {
    const value = new Uint8Array(size).fill(2, 1, 2);
    states.apply({ topicId: `${offset}`, slot: 1, value }, offset, range);
  }
  assert.deepEqual(
    sizes
      .map((_, offset) => states.plan(`${offset}`, [0]))
      .map(({ queueState, storedQueueState }) => [queueState, storedQueueState?.offsets]),
    [
      [undefined, [0n]],
      [undefined, [1n]],
    ],
  );
});

test('a page that has a version is restored only from metadata.version 22', () => {
  const states = new QueueStates({ isInPlan: false });
  states.apply({ topicId: 'old', slot: 1, value: Uint8Array.of(0x2a, 0) }, 0, {});
  states.apply({ topicId: 'new', slot: 1, value: Uint8Array.of(0x38, 1, 0x2a, 0) }, 1, {});
  const check = (topicId, level) =>
    states.requireLevelOf({ topicId, name: 'q' }, { cluster: { features: new Map([['metadata.version', level]]) } });
  check('old', 21);
  check('new', 22);
  assert.throws(() => check('new', 21), { code: 'UNSUPPORTED_VERSION', message: /queue q .*cluster upgrade/ });
});
