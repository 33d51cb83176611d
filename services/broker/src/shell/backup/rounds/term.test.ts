import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyCluster } from '@fleetmq/metadata';
import { DomainError, silentLogger, tableChecksum } from '@fleetmq/shared';
import { Archive } from '../../store/archive.ts';
import { Term } from './term.ts';

const { signal } = new AbortController();

const continuity = {
  assertNew() {},
  assertHasRemoteLogs() {},
  witness: () => ({ diskEditions: [] }),
  notePublished() {},
};

/** A store whose next write of a point takes effect but fails. */
function setUp() {
  const objects = new Map();
  const faults = { failsPoint: false };
  const store = {
    async put(key, pieces) {
      objects.set(key, Buffer.concat(pieces));
      if (!faults.failsPoint || !key.includes('/points/')) return;
      faults.failsPoint = false;
      throw new DomainError('BACKUP_STORE_FAILED', 'timed out');
    },
    get: async (key) => objects.get(key),
    list: async (prefix) =>
      [...objects.keys()]
        .filter((key) => key.startsWith(prefix))
        .sort()
        .map((key) => ({ key, size: 0 })),
  };
  const archive = new Archive(store, 'cluster', tableChecksum);
  const begin = (previousTerm = 0, localId = 1) =>
    Term.begin({ archive, localId, metadataVersion: 7, previousTerm, continuity, logger: silentLogger }, signal);
  return { archive, begin, faults };
}

function publish(term, config) {
  term.nextRound();
  const cluster = { ...emptyCluster, config: new Map(Object.entries(config)) };
  return term.publish(
    term.nextMetadata({ cluster, brokers: [], topics: [], partitions: [] }, undefined, 0, Infinity),
    7,
    true,
    signal,
  );
}

test('editions never decrease, even after a point was stored although its write failed', async () => {
  const { archive, begin, faults } = setUp();
  const term = await begin();
  await publish(term, {});
  await publish(term, {});
  faults.failsPoint = true;
  await assert.rejects(publish(term, { 'retention.ms': '1' }));
  assert.equal(await term.isCurrent(signal), true);
  await publish(term, {});
  assert.deepEqual(
    (await archive.history(signal)).points.map(({ edition }) => edition),
    [1, 1, 3, 4],
  );
});

test('a term that published nothing is not reused', async () => {
  const { begin } = setUp();
  const { term } = await begin();
  assert.deepEqual([term, (await begin()).term, (await begin(3_000)).term], [998, 1_995, 3_989]);
});

test('brokers that begin at once get different terms', async () => {
  const { begin } = setUp();
  const terms = await Promise.all([1, 2, 1_001, 2_001].map((localId) => begin(0, localId)));
  assert.equal(new Set(terms.map(({ term }) => term)).size, 4);
});
