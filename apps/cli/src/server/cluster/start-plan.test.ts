import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planStart } from './start-plan.ts';

const address = '10.0.0.2';
const invitation = { clusterId: 'ours', mode: 'secured' };
const open = { ...invitation, mode: 'open' };
const member = { ...invitation, state: 'started', serverId: 2, address };
const joining = { ...member, state: 'joining', serverId: 0 };
const entries = ['controller-2', 'broker-2', 'security'];

for (const [name, facts, expected] of [
  ['no cluster settings', { entries: ['controller-1'] }, 'alone'],
  ['an address on a secured directory', { address, entries: ['security'] }, 'first secured'],
  ['an address without a mode', { address }, /security.mode is required/],
  ['an address in open mode', { address, mode: 'open' }, 'first open'],
  ['an invitation', { address, invitation, entries: ['lost+found'] }, 'join secured'],
  ['an invitation without an address', { invitation }, /needs cluster.address/],
  ['an open invitation', { address, invitation: open }, /set security.mode to open/],
  ['an accepted open invitation', { address, invitation: open, mode: 'open' }, 'join open'],
  ['a secured invitation in open mode', { address, invitation, mode: 'open' }, /for a secured cluster/],
  ...['controller-1', 'broker-1', 'meta.json', 'security'].map((entry) => [
    `an invitation and ${entry}`,
    { address, invitation, entries: [entry] },
    /already has a cluster's data/,
  ]),
  ['an interrupted join', { invitation, member: joining, entries: ['security'] }, 'join secured'],
  ['an interrupted join without its invitation', { address, member: joining, mode: 'open' }, /give join-file again/],
  ['an admitted server', { member: { ...member, state: 'admitted' } }, 'member secured'],
  ['a member without settings', { member, entries }, 'member secured'],
  ['a member with its invitation', { member, entries, invitation }, 'member secured'],
  [
    "a member with another cluster's invitation",
    { member, entries, invitation: { clusterId: 'other' } },
    /already has/,
  ],
  ['a member that has lost its votes', { member, entries: ['broker-2'] }, /remove-server 2/],
  ['a removed server', { member: { ...member, state: 'removed' }, entries, invitation }, /has been removed/],
]) {
  test(`${name}: ${expected}`, () => {
    const plan = () => planStart({ folder: '/data', entries: [], ...facts });
    if (expected instanceof RegExp) assert.throws(plan, { code: 'INVALID_CONFIG', message: expected });
    else assert.equal(`${plan().kind} ${plan().mode ?? ''}`.trim(), expected);
  });
}
