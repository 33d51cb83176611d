import assert from 'node:assert/strict';
import { test } from 'node:test';
import { play } from '../../testing/play.ts';
import { runFleet } from '../run.ts';
import { tables } from './seed.ts';
import { openDuringStalledFeed } from './stalled-feed.ts';

test('a tables seed has conflicts, and is deterministic', async () => {
  // What one seed shows changes with the services' timing.
  for (let seed = 1; seed <= 12; seed++) {
    const options = { seed, fixed: { ...tables(seed), faultsMs: 10_000 } };
    const { failure, counts, traceHash } = await runFleet(options);
    assert.equal(failure, undefined, JSON.stringify(failure));
    if (counts.get('updates: conflicts') > 0) return assert.equal((await runFleet(options)).traceHash, traceHash);
  }
  assert.fail('no seed has had a conflict');
});

test("a table that opens while the gateway's feed is stalled has no deleted key", async () => {
  await play(openDuringStalledFeed, { sendEveryMs: 2_000 });
});
