import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WireWriter, writeText } from '@fleetmq/shared';
import { decodeTransactionRecord } from './record-codec.ts';

test('an unknown phase or outcome is refused instead of guessed', () => {
  const key = writeText(new WireWriter(16), 1, 'billing').finish();
  const decode = (field, number) =>
    decodeTransactionRecord({ key, value: new WireWriter(16).varintField(field, number).finish() }).value;
  assert.deepEqual([decode(4, 3).phase, decode(7, 3).ended.outcome], ['aborting', 'renewed']);
  assert.throws(() => decode(4, 4), { code: 'INVALID_REQUEST', message: /"billing" has the unknown phase 4/ });
  assert.throws(() => decode(7, 4), { code: 'INVALID_REQUEST', message: /unknown outcome 4/ });
});
