import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { KeyMap } from './key-map.ts';

const mib = 2 ** 20;

function keyOf(number: number, length: number): Uint8Array {
  const key = new Uint8Array(length);
  new DataView(key.buffer).setUint32(0, number);
  return key;
}

test('the key map distinguishes all keys, however many share a bucket', async () => {
  const key = fc.oneof(fc.array(fc.nat(2), { maxLength: 4 }), fc.array(fc.nat(255), { maxLength: 1 }));
  const keyLists = fc.array(key, { maxLength: 200, size: 'max' });
  await fc.assert(
    fc.property(keyLists, keyLists, fc.constantFrom(-1, 1, 3, 1000), (noted, others, keysMax) => {
      const keys = new KeyMap(mib, keysMax);
      const model = new Map<string, number>();
      for (const [i, bytes] of noted.entries()) {
        keys.note(Uint8Array.from(bytes), i * 2 ** 44 + i);
        model.set(bytes.join(), i * 2 ** 44 + i);
      }
      assert.equal(keys.size, model.size);
      for (const bytes of [...noted, ...others])
        assert.equal(keys.newest(Uint8Array.from(bytes)), model.get(bytes.join()));
    }),
  );
});

test('keys of any length fit, even after the map has become full', () => {
  const keys = new KeyMap(mib);
  const all = [4, 255, 256, 65_535, 65_536, 300_000].flatMap((length) => [0, 1, 2, 3, 4].map((i) => keyOf(i, length)));
  for (const [offset, key] of all.entries()) keys.note(key, offset);
  assert.equal(keys.isFull, true);
  assert.deepEqual(
    all.map((key) => keys.newest(key)),
    [...all.keys()],
  );
});

test('a key takes 14 bytes more than its length, and colliding keys count against the limit too', () => {
  const capacity = (length: number, keysMax?: number): number => {
    const keys = new KeyMap(4 * mib, keysMax);
    while (!keys.isFull) keys.note(keyOf(keys.size, length), keys.size);
    return keys.size;
  };
  for (const length of [10, 36]) {
    const bytes = capacity(length) * (length + 14);
    assert.ok(bytes > 3.2 * mib && bytes <= 3.5 * mib, `${bytes} bytes`);
  }
  assert.ok(capacity(36, 1) < capacity(36) / 2);
});

test('a lookup among colliding keys compares only a few of them', () => {
  const keys = new KeyMap(mib, 1);
  for (let i = 0; i < 1000; i++) keys.note(keyOf(i, 4), i);
  const key = keyOf(500, 4);
  let reads = 0;
  // Every comparison reads the key's length.
  Object.defineProperty(key, 'length', { get: () => ++reads && 4 });
  assert.equal(keys.newest(key), 500);
  assert.ok(reads < 100, `${reads} reads`);
});
