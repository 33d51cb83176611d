import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refused, TestCluster } from './testing/cluster.ts';

const scope = [{ operation: 'READ', resourceType: 'topic', resourceName: 'chat' }];

async function start() {
  const cluster = await TestCluster.start();
  const [node, stale] = [cluster.addNode(), cluster.addNode()];
  const caller = node.callerOf(await node.scram());
  const mint = async (at) => (await at.call('createToken', { scope, subject: 'ann' }, { caller })).token;
  const revoke = () => node.call('revokeTokens', { subject: 'ann' }, { caller });
  return { cluster, node, stale, mint, revoke };
}

test('a node that has missed a revocation still creates valid tokens, and the next revocation ends them', async () => {
  const { node, stale, mint, revoke } = await start();
  stale.isLagging = true;
  const before = await mint(stale);
  await revoke();
  const after = await mint(stale);
  assert.throws(() => node.callerOf(before), refused);
  for (const each of [node, stale]) assert.equal(each.callerOf(after).endUser.subject, 'ann');
  await revoke();
  assert.throws(() => node.callerOf(after), refused);
});

test('without the controllers, tokens are still created', async () => {
  const { cluster, node, mint, revoke } = await start();
  await revoke();
  cluster.hasQuorum = false;
  assert.equal(node.callerOf(await mint(node)).endUser.subject, 'ann');
});
