import assert from 'node:assert/strict';
import { test } from 'node:test';
import { requireAddressee } from './addressee.ts';

test('a message is for one broker of one cluster; a broker that starts is not of another cluster', () => {
  const message = { clusterId: 'ours', targetId: 2 };
  assert.doesNotThrow(() => requireAddressee(message, 'ours', 2));
  assert.throws(() => requireAddressee(message, 'ours', 3), { code: 'WRONG_TARGET' });
  assert.throws(() => requireAddressee(message, 'theirs', 2), { code: 'WRONG_CLUSTER' });
  assert.throws(() => requireAddressee(message, '', 2), { code: 'NOT_AVAILABLE' });
});
