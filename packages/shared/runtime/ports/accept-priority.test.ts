import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterAccepting, noteAccepted } from './accept-priority.ts';

/** Returns how many turns the work has waited, of which the first `count` accept a connection. */
async function turnsWith(count: number): Promise<number> {
  let hasRun = false;
  afterAccepting(() => {
    hasRun = true;
  });
  let turns = 0;
  while (!hasRun) {
    if (turns++ < count) noteAccepted();
    await nextTurn();
  }
  return turns;
}

test('work waits for a turn without a new connection, but not indefinitely', async () => {
  assert.deepEqual([await turnsWith(0), await turnsWith(5), await turnsWith(1_000)], [1, 6, 17]);
});
