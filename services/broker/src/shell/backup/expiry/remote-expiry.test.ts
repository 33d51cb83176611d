import assert from 'node:assert/strict';
import { test } from 'node:test';
import { expiredRemoteKeys } from './remote-expiry.ts';

const partition = { topicId: 'a', partition: 0 };
const objects = [10, 20, 30].map((endOffset) => ({ endOffset, metadataVersion: 5, object: { key: endOffset } }));

/** Returns the end offsets of the expired objects. A start is undefined where the topic does not exist. */
async function expired({ oldest, newest, live, version = 5, deletions = [], lentFrom }) {
  const logs = (startOffset) =>
    startOffset === undefined ? [] : [{ ...partition, remote: { startOffset, spans: [] } }];
  const point = (start) => ({ positions: new Map(logs(start).map((log) => ['a:0', log])) });
  const spans = [{ endOffset: 30, source: { clusterId: 'own', topicId: 'a' } }];
  const borrower = { topicId: 'b', partition: 0, remote: { startOffset: lentFrom, spans } };
  const middle = { term: 1, round: 2, edition: 2 };
  const kept = lentFrom === undefined ? [] : [middle];
  const archive = {
    store: {},
    clusterId: 'own',
    list: async (directory) => (directory === 'remote' ? [partition] : objects),
    readPoint: async (name) => (name === middle ? { positions: new Map([['b:0', borrower]]) } : point(newest)),
    readMetadata: async () => ({ deletions }),
    keyOf: () => 'directory',
  };
  const references = {
    live: { version, partitions: logs(live) },
    oldest: [point(oldest)],
    kept,
    isAllowed: () => true,
  };
  return (await Array.fromAsync(expiredRemoteKeys(archive, references))).flat();
}

test('an object expires once the metadata and both points start at or after its end', async () => {
  const starts = { oldest: 20, newest: 20, live: 20 };
  assert.deepEqual(await expired(starts), [10, 20]);
  for (const one of Object.keys(starts)) assert.deepEqual(await expired({ ...starts, [one]: 19 }), [10]);
});

test("a topic's objects stay while it is being restored, can be restored, or is newer than the metadata", async () => {
  for (const state of [{ live: 20 }, { newest: 20 }, { oldest: 0 }, { deletions: [partition] }, { version: 4 }])
    assert.deepEqual(await expired(state), []);
  assert.deepEqual(await expired({}), [10, 20, 30, 'directory']);
});

test('objects stay while any kept point has borrowed them', async () => {
  assert.deepEqual(await expired({ lentFrom: 10 }), []);
  assert.deepEqual(await expired({ oldest: 30, newest: 30, live: 30, lentFrom: 10 }), [10]);
});
