/** Tests that a controller on a slow link catches up, in appends small enough to arrive before they time out. */
import { test } from 'node:test';
import type { TopicId } from '@fleetmq/shared';
import { slowLine } from '@fleetmq/shared/runtime/testing/slow-line';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { TestCluster } from './testing/cluster.ts';
import { encodeCommand } from './wire/commands.ts';
import { joinEntryData } from './wire/entry-data.ts';

const kibibyte = 1024;

/** Returns a command that the state machine rejects, but that still takes up space in the log. */
function entryOf(bytes: number): Uint8Array {
  const rest = { topicId: 'a'.repeat(32) as TopicId, assignments: [], config: new Map(), internal: false };
  const command = encodeCommand({ kind: 'create-topic', name: 'x'.repeat(bytes), ...rest });
  return joinEntryData({ timestampMs: 0, command });
}

test('a controller on a slow link catches up', async () => {
  await using cluster = await TestCluster.start({ count: 3, joiners: 1 });
  await cluster.leader();
  await cluster.stopOne(3, 'stop');
  const { node } = await cluster.leader();
  for (let count = 0; count < 20; count++) node.driver.propose(entryOf(50 * kibibyte));
  node.driver.propose(entryOf(400 * kibibyte));
  const { lastIndex } = node.driver.status();
  await waitFor('the entries to be applied', () => node.stateMachine.appliedIndex >= lastIndex);

  const { port } = cluster.addressOf(3);
  const elsewhere = cluster.addressOf(4).port;
  await using _ = await slowLine({ port, target: elsewhere, up: 1024 * kibibyte });
  const late = await cluster.startOne(3, { port: elsewhere });
  const isThere = (): boolean => late.node.stateMachine.appliedIndex >= node.stateMachine.appliedIndex;
  await waitFor('it to catch up', isThere, { retryErrors: true });
});
