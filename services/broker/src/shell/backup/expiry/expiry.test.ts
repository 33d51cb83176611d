import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ArchivePointSchema } from '@fleetmq/gen/broker/archive';
import { nodeChecksum } from '@fleetmq/shared/node';
import { formatChunk, formatPoint, formatStamp, parsePoint } from '../../../domain/backup/names.ts';
import { Archive } from '../../store/archive.ts';
import { ObjectFailure } from '../../store/object-store.ts';
import { deleteBackup, expire } from './expiry.ts';

const { signal } = new AbortController();
const topicId = 'a'.repeat(32);

/** A full store with 30 rounds, each with a point, and a chunk and metadata that only it needs. Term 2 starts at round 3. */
async function backup() {
  const [objects, locked, pages] = [new Map(), new Set(), []];
  const store = {
    put: async (key, [bytes]) => objects.set(key, bytes),
    get: async (key) => objects.get(key),
    async list(prefix, _, { after = '', limit }) {
      const keys = [...objects.keys()]
        .filter((key) => key.startsWith(prefix) && key > after)
        .sort()
        .slice(0, limit);
      pages.push(keys.length);
      return keys.map((key) => ({ key, size: 0 }));
    },
    async delete(keys) {
      for (const key of keys) if (!locked.has(key)) objects.delete(key);
      if (keys.some((key) => locked.has(key))) throw new ObjectFailure('locked');
    },
  };
  const archive = new Archive(store, 'c', nodeChecksum);
  const rounds = [];
  for (let round = 1; round <= 30; round++) {
    const [term, parentTerm, parentRound] = round < 3 ? [1, 0, 0] : [2, 1, 2];
    const point = `c/points/${formatPoint({ term, round, parentTerm, parentRound, edition: round, timeMs: round, isComplete: true })}`;
    const chunk = `c/chunks/${formatChunk({ term, round, topicId, partition: 0, series: round, startOffset: 0, endOffset: 1, size: 0 })}`;
    const metadata = `c/metadata/${formatStamp({ term, round })}`;
    await archive.write(ArchivePointSchema, point, { positions: [{ topicId, series: round }] }, signal);
    objects.set(chunk).set(metadata);
    rounds.push([point, chunk, metadata]);
  }
  store.put = () => assert.fail('the store is full');
  const assertLeft = (...keys) => assert.deepEqual(new Set(objects.keys()), new Set(keys.flat(2)));
  return { archive, objects, locked, pages, rounds, assertLeft, run: () => expire(archive, 30, 30, signal) };
}

test('expiry lists in pages, and only twice when nothing more has expired', async () => {
  const { objects, pages, rounds, assertLeft, run } = await backup();
  for (let index = 0; index < 2_500; index++) objects.set(`c/tails/${formatStamp({ term: 1, round: 1 }, index)}`);
  assert.equal(await run(), 2_500 + 28 * 3);
  assertLeft(rounds.slice(28));
  assert.equal(Math.max(...pages.splice(0)), 1_000);
  assert.equal(await run(), 0);
  assert.equal(pages.length, 2);
});

const stray = `c/tails/${formatStamp({ term: 1, round: 3 }, 1)}`;
for (const [name, lockedOf, keptOf] of [
  ['a locked chunk keeps nothing else', (rounds) => [rounds[0][1]], () => []],
  ['a locked point keeps only its own objects', (rounds) => [rounds[0][0]], (rounds) => rounds[0]],
  [
    'many locked points keep their objects',
    (rounds) => rounds.slice(5).map(([point]) => point),
    (rounds) => rounds.slice(5),
  ],
  ["a deposed coordinator's locked object keeps a point of each term", () => [stray], (rounds) => rounds[1]],
]) {
  test(name, async () => {
    const { objects, locked, rounds, assertLeft, run } = await backup();
    objects.set(stray);
    for (const key of lockedOf(rounds)) locked.add(key);
    await assert.rejects(run(), /locked/);
    assertLeft([...locked], keptOf(rounds), rounds.slice(28));
    locked.clear();
    await run();
    assertLeft(rounds.slice(28));
  });
}

test('deleting a backup starts with its points, can be repeated, and leaves foreign files', async () => {
  const { archive, objects, locked, rounds, assertLeft } = await backup();
  const foreign = ['c/notes', 'c/restores/1-0123abcd.sync-conflict.plan', `${rounds[0][1]} (copy)`, 'd/term'];
  for (const key of [...foreign, stray, 'c/term', 'c/restores/1-0123abcd.plan']) objects.set(key);
  locked.add(rounds[0][0]);
  await assert.rejects(deleteBackup(archive, signal), /locked/);
  assert.ok([...rounds[0], ...rounds[29]].every((key) => objects.has(key)));
  locked.clear();
  await deleteBackup(archive, signal);
  assertLeft(foreign);
});

test("foreign names do not use up a listing's limit", async () => {
  const { archive, objects } = await backup();
  for (let index = 0; index < 1_500; index++) objects.set(`c/points/9 ${index}`);
  const points = await archive.list('points', parsePoint, signal, { prefix: '9', limit: 1 });
  assert.deepEqual(
    points.map(({ round }) => round),
    [30],
  );
});
