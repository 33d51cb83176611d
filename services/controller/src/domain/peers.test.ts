import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parsePeers } from './peers.ts';

test('quorum.peers must list each controller once, with a unique address', () => {
  const peers = parsePeers('2@b:7621, 1@[::1]:7621', 1, false);
  assert.deepEqual(
    [...peers.values()].map(({ controllerId, host, port }) => `${controllerId} ${host} ${port}`),
    ['1 ::1 7621', '2 b 7621'],
  );
  for (const [text, why] of [
    ['1@a', /expected id@host:port/],
    ['1@a:1,1@b:1', /lists controller 1 twice/],
    ['1@a:1,2@b:1,3@b:1', /controllers 2 and 3 at the same address, b:1/],
    ['2@a:1', /does not include this controller \(ID 1\)/],
  ] as const) {
    assert.throws(() => parsePeers(text, 1, false), { code: 'INVALID_CONFIG', message: why });
  }
});
