import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IdOffsets } from './id-offsets.ts';

test('every offset of an ID is found in order, across runs and large gaps, until it is dropped', () => {
  const index = new IdOffsets();
  const offsetOf = (n) => (n < 20_000 ? n : 2 ** 40 + n * 1_000);
  for (let n = 0; n < 30_000; n++) index.add(`job-${n % 7_000}`, offsetOf(n));
  for (const first of [0, 1_191, 1_192, 1_999])
    assert.deepEqual(
      index.offsetsOf(`job-${first}`),
      [0, 1, 2, 3, 4].map((round) => offsetOf(first + 7_000 * round)),
    );
  assert.deepEqual(index.offsetsOf('other'), []);
  index.dropBefore(8_192);
  assert.deepEqual([index.size, index.offsetsOf('job-1192')[0]], [30_000 - 8_192, 8_192]);
  index.dropBefore(offsetOf(30_000));
  assert.deepEqual([index.size, index.offsetsOf('job-1999')], [0, []]);
});
