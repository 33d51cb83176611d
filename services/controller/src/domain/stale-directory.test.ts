import assert from 'node:assert/strict';
import { test } from 'node:test';
import { staleDirectoryError } from './stale-directory.ts';

for (const [name, claim, own, expected] of [
  ['an ordinary heartbeat', {}, {}],
  ['a log that lacks what it has acknowledged', { acknowledgedIndex: 11 }, {}, /old copy.*remove-server 1/],
  ['such a log of a separate controller', { acknowledgedIndex: 11 }, { isServer: false }, /remove controller 1/],
  ['a heartbeat for another controller', { acknowledgedIndex: 11, targetId: 3 }, {}],
  ['a heartbeat for an earlier disk', { acknowledgedIndex: 11, targetDiskId: 'lost' }, {}],
  ['a deposed leader', { acknowledgedIndex: 11, term: 4 }, {}],
  ["another cluster's leader at a member", { clusterId: 'other', acknowledgedIndex: 11 }, {}],
  ["another cluster's leader at a lone server", { clusterId: 'other' }, { isSoleVoter: true }, /to another cluster/],
  ["its own cluster's leader at a lone server", {}, { isSoleVoter: true }, /before the cluster grew/],
  ["another cluster's leader at a lone controller", { clusterId: 'other' }, { isSoleVoter: true, isServer: false }],
  ['a leader without a cluster ID', { clusterId: '' }, { isSoleVoter: true }],
]) {
  test(`${name} ${expected ? 'stops' : 'does not stop'} the process`, () => {
    const error = staleDirectoryError(
      { clusterId: 'c', senderId: 2, targetId: 1, targetDiskId: 'd', term: 5, acknowledgedIndex: 10, ...claim },
      {
        controllerId: 1,
        diskId: 'd',
        clusterId: 'c',
        term: 5,
        lastIndex: 10,
        isSoleVoter: false,
        isServer: true,
        ...own,
      },
    );
    if (expected === undefined) assert.equal(error, undefined);
    else assert.match(`${error.code} ${error.message}`, new RegExp(`^INVALID_CONFIG .*${expected.source}`));
  });
}
