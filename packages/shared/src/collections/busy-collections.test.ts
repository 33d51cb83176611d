import assert from 'node:assert/strict';
import { test } from 'node:test';
import { seededRandom } from '../ports/prng.ts';
import { BusyMap, BusySet } from './busy-collections.ts';

test('they have the entries of a Set and a Map, in the same order', () => {
  const random = seededRandom(1);
  const [set, map, model] = [new BusySet(), new BusyMap(), new Map()];
  for (let step = 0; step < 5_000; step++) {
    const key = Math.floor(random.next() * 60);
    if (step % 1_000 === 999) {
      for (const each of [set, map, model]) each.clear();
    } else if (random.next() < 0.5) {
      set.add(key);
      map.set(key, step);
      model.set(key, step);
    } else {
      const wasPresent = model.delete(key);
      assert.deepEqual([set.delete(key), map.delete(key)], [wasPresent, wasPresent]);
    }
    assert.deepEqual([[...set], [...map], [...map.values()]], [[...model.keys()], [...model], [...model.values()]]);
    assert.deepEqual(
      [set.size, map.size, set.has(key), map.get(key)],
      [model.size, model.size, model.has(key), model.get(key)],
    );
  }
});

test('an iteration skips what is deleted meanwhile, also after the entries have moved', () => {
  const keys = Array.from({ length: 200 }, (_, key) => key);
  const [set, map] = [new BusySet(), new BusyMap()];
  for (const key of keys) {
    set.add(key);
    map.set(key, key);
  }
  for (const [collection, entries] of [
    [set, set],
    [map, map.values()],
  ]) {
    const seen = [];
    for (const key of entries) {
      seen.push(key);
      collection.delete(key);
      collection.delete(key + 1);
    }
    assert.deepEqual(
      seen,
      keys.filter((key) => key % 2 === 0),
    );
    assert.equal(collection.size, 0);
  }
});
