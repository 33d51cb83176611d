import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FeedTurns } from './feed-turns.ts';

/** Runs feeds that each make this many calls in sequence. Returns how many calls had begun when each feed finished. */
async function runFeeds(callCounts) {
  const turns = new FeedTurns(4);
  let begun = 0;
  let inFlight = 0;
  const call = async () => {
    begun++;
    assert.ok(++inFlight <= 4, `${inFlight} calls are in flight`);
    await nextTurn();
    inFlight--;
  };
  const runFeed = async (callCount) => {
    const inTurn = turns.addFeed();
    for (let count = 0; count < callCount; count++) await inTurn(call);
    return begun;
  };
  return await Promise.all(callCounts.map(runFeed));
}

test('the first feeds finish equally soon, however many follow them', async () => {
  const few = await runFeeds(Array(100).fill(4));
  const many = await runFeeds(Array(1_000).fill(4));
  assert.deepEqual(many.slice(0, 50), few.slice(0, 50));
  assert.ok(many[0] < 50, `the first feed finished after ${many[0]} calls`);
});

test('feeds that keep calling do not keep a later one from beginning', async () => {
  const finishedAt = await runFeeds([...Array(8).fill(1_000), 1]);
  assert.ok(finishedAt.at(-1) < 50, `the last feed finished after ${finishedAt.at(-1)} calls`);
});
