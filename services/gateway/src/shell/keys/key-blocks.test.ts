import assert from 'node:assert/strict';
import { test } from 'node:test';
import { everyKey } from '../../wire/keys.ts';
import { KeyBlocks } from './key-blocks.ts';

const log = { topic: 't', topicId: 'id', partition: 0 };
const oneKey = { keys: new Set(['k']), prefixes: [] };
const newReaders = (length, selection = oneKey) => Array.from({ length }, () => ({ selection }));

/** Returns a function that lets each reader load once, from a leader that makes no progress, and counts the fetches so far. */
function loader({ mock }, end) {
  const upstreams = { image: { topicByName: () => undefined }, clock: { monotonicMs: () => 0 } };
  const lookups = { lookUp: async () => [{ records: [], reached: 0 }] };
  const blocks = new KeyBlocks({ upstreams, lookups, cacheBytes: 0 });
  const scans = mock.method(blocks.scans, 'load', async () => undefined);
  return async (readers) => {
    for (const reader of readers) await blocks.load(log, 0, end, reader);
    return scans.mock.callCount();
  };
}

test('every 16th reader near the end fills the cache, however often the others repeat their lookups', async (t) => {
  const load = loader(t, 20_000);
  const readers = newReaders(15);
  for (let round = 0; round < 3; round++) assert.equal(await load(readers), 0);
  assert.equal(await load(newReaders(1)), 1);
  assert.equal(await load(readers), 1);
  assert.equal(await load(newReaders(1)), 2);
});

test('readers that are far from the end do not fill the cache', async (t) => {
  assert.equal(await loader(t, 20_001)(newReaders(40)), 0);
});

test('a reader of every key reads the log instead of the index', async (t) => {
  assert.equal(await loader(t, 20_001)(newReaders(1, everyKey)), 1);
});
