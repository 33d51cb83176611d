import assert from 'node:assert/strict';
import { test } from 'node:test';
import { IdempotencyWindow } from './idempotency.ts';

test('short keys may exceed the count within the byte limit, and none is forgotten early', () => {
  const limits = { idempotencyKeysMax: 2, idempotencyBytesMax: 5 * 32 };
  const window = new IdempotencyWindow({ ...limits, idempotencyWindowMs: 1000, idempotencyWindowMinMs: 100 });
  const add = (key, appendTimeMs) => {
    const batch = { crc: 1, recordCount: 1, baseOffset: appendTimeMs, appendTimeMs };
    return window.check(key, batch, batch)?.baseOffset ?? window.record(key, batch);
  };
  for (const startMs of [0, 200, 400]) {
    for (let n = 0; n < 5; n++) add(`${startMs / 200}${n}`, startMs + n);
    assert.throws(() => add('xx', startMs + 5), { code: 'LIMIT_EXCEEDED' });
    assert.equal(add(`${startMs / 200}0`, startMs + 100), startMs);
  }
  // A longer key needs the space of two.
  assert.throws(() => add('longer', 501), { code: 'LIMIT_EXCEEDED' });
  add('longer', 502);
  assert.equal(window.size, 4);
});
