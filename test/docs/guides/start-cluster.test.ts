/** Follows the tutorial's page on operating a cluster, with loopback addresses that no other test uses. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { needsLoopbackNetwork, network } from '../../servers/testing/network.ts';
import { Guide, readyLineOf } from '../testing/guide.ts';

test('three servers keep taking orders while one is down', needsLoopbackNetwork, async () => {
  await using guide = new Guide('docs/start/cluster.md', { replace: { '127.0.0.': network, 'npx ': '' } });
  const start = (command) => readyLineOf(guide.start(command));
  const canLoseOne = /the cluster can lose any one server/;

  const { pid } = await start(guide.take('--data.folder one'));
  await guide.sh('cluster invite');
  await start(guide.take('invitation-2'));
  await start(guide.take('invitation-3'));
  const wait = guide.take('--wait');
  assert.match(await guide.run(wait), canLoseOne);

  const screen = await guide.run(guide.take('kill -9').replace('PID', pid));
  assert.ok(screen.endsWith(guide.take('latte')), screen);
  const health = guide.take('cluster health');
  const failure = await waitFor('the loss to be reported', () =>
    guide.run(health).then(
      () => undefined,
      (error) => error,
    ),
  );
  assert.equal(failure.code, 1);
  assert.match(failure.message, /runbooks\.html/);

  await start(guide.take('--data.folder one'));
  assert.match(await guide.run(wait), canLoseOne);
  guide.end();
});
