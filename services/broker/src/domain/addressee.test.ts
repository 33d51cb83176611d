import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requireAddressee } from './addressee.ts';

test('a message must match the broker and cluster IDs, and a starting broker does not return WRONG_CLUSTER', () => {
  const message = { clusterId: 'ours', targetId: 2 };
  assert.doesNotThrow(() => requireAddressee(message, 'ours', 2));
  assert.throws(() => requireAddressee(message, 'ours', 3), { code: 'WRONG_TARGET' });
  assert.throws(() => requireAddressee(message, 'theirs', 2), { code: 'WRONG_CLUSTER' });
});
