/** A script in which a table opens through a gateway whose feed of that partition stalled before a key was deleted. */
import { codec } from '@fleetmq/client';
import type { PartitionImage } from '@fleetmq/metadata';
import type { TopicId } from '@fleetmq/shared';
import { recordsOf } from '../checks/committed.ts';
import { openClient } from '../clients/open-client.ts';
import type { Stage } from '../stage.ts';
import { addressesOfBroker, clientNumberOf, gatewayAddress, tableName } from '../world.ts';

const config = {
  'cleanup.policy': 'compact',
  'delete.retention.ms': '2000',
  'segment.bytes': '4096',
  'max.message.bytes': '4096',
};

export async function openDuringStalledFeed(stage: Stage): Promise<void> {
  const { world } = stage;
  const direct = openClient(world, clientNumberOf('counter 1'), false);
  const viaGateway = openClient(world, clientNumberOf('counter 2'), true);
  await viaGateway.admin.topics.create(tableName, { partitions: 1, config });
  const writer = await direct.table(tableName, { value: codec.string });
  const first = await viaGateway.table(tableName, { onlyKeys: ['deleted'] });
  await writer.set('deleted', 'value');
  await stage.until('the feed has the value', () => first.has('deleted'));
  await first.close();

  // The responses to the feed's polls are lost.
  const { topicId } = stage.image.topicByName(tableName) ?? {};
  const partition = stage.image.partition(topicId as TopicId, 0) as PartitionImage;
  const leader = addressesOfBroker(partition.leaderId);
  stage.cut(leader, [gatewayAddress]);
  await writer.delete('deleted');
  for (let count = 0; count < 6; count++) await writer.set('filler', 'x'.repeat(2_000));
  const stored = () => [...recordsOf(stage.broker(partition.leaderId).memory, partition)];
  await stage.until('the tombstone is removed', () => stored().every(({ offset }) => offset > 1));
  stage.reconnect();

  const opening = viaGateway.table(tableName, { onlyKeys: ['deleted'] });
  await stage.pass(200);
  for (const address of leader) world.network.reset(gatewayAddress, address);
  await using table = await opening;
  if (table.has('deleted')) world.fail('safety', 'all tables agree', 'a new table has a deleted key');
  await writer.close();
}
