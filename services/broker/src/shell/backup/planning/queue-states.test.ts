import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QueueStates } from './queue-states.ts';

test('a plan has only the offsets of a state, however small it is', () => {
  const states = new QueueStates();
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
