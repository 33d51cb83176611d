import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ChunkOrder } from './chunk-order.ts';

test('a chunk with an invalid number leaves a gap, also after reading again', () => {
  for (const invalid of [0, -1, 0.5, Number.NaN]) {
    const order = new ChunkOrder();
    const records = [invalid, 1].map((index) => ({ run: 1, isChunk: true, index }));
    order.take(records);
    assert.equal(order.hasGap, true, `${invalid}`);
    order.take(records);
    order.endRereading();
    assert.equal(order.hasGap, true, `${invalid}`);
  }
});
