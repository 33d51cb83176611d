import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WireReader, WireWriter } from '@fleetmq/shared';
import * as fc from 'fast-check';
import { RecencyMap } from './recency-map.ts';

const kinds = ['set', 'set', 'set', 'set', 'set', 'set', 'delete', 'evict', 'copy', 'reload'];
const steps = fc.array(fc.tuple(fc.constantFrom(...kinds), fc.nat(40), fc.nat()), { maxLength: 200, size: 'max' });

test('it behaves like an ordered Map, however its keys collide', async () => {
  const property = fc.property(fc.constantFrom(1, 3, 100), steps, (hashes, all) => {
    const codec = {
      hash: (key) => key % hashes,
      write: (writer, key, value) => writer.varint(key).varint(value),
      read: (reader) => [reader.varint(), reader.varint()],
    };
    let map = new RecencyMap(codec, 2);
    const model = new Map();
    const actions = {
      set(key, value) {
        map.set(key, value);
        model.delete(key);
        model.set(key, value);
      },
      delete: (key) => assert.equal(map.delete(key), model.delete(key)),
      evict(count) {
        for (const each of [map, model]) for (const [key] of each.entries().take(count % 4)) each.delete(key);
      },
      copy(key) {
        const original = map;
        map = new RecencyMap(codec, 2);
        map.replaceWith(original);
        original.delete(key);
      },
      reload() {
        const writer = new WireWriter();
        map.write(writer);
        map = new RecencyMap(codec, 2);
        map.read(new WireReader(writer.finish()), () => undefined);
      },
    };
    for (const [kind, key, value] of all) {
      actions[kind](key, value);
      assert.deepEqual([map.size, map.get(value % 41)], [model.size, model.get(value % 41)]);
    }
    assert.deepEqual([...map.entries()], [...model]);
  });
  await fc.assert(property);
});
