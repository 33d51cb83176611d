/** `fleetmq cluster describe`, `config` and `alter`. */

import { DescribeClusterResponseSchema } from '@fleetmq/gen/controller/admin';
import { plainOf, printOne, table } from '../output/print.ts';
import { type CommonOptions, sayIfDryRun, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { brokerColumns, controllerColumns, describeFailedReplica } from './node-tables.ts';
import { confirmRemoteLoss, inheritedChanges } from './remote-loss.ts';
import { type AlterOptions, changesIn, printConfig } from './settings.ts';

export async function describeCluster(terminal: Terminal, options: CommonOptions): Promise<void> {
  const cluster = await withClient(terminal, options, ({ admin }) => admin.describeCluster());
  const {
    clusterId,
    topicCount,
    partitionCount,
    offlinePartitionCount,
    underReplicatedPartitionCount,
    failedReplicas,
  } = cluster;
  await printOne(terminal, options.output, plainOf(DescribeClusterResponseSchema, cluster), () => [
    `cluster ${clusterId}  term ${cluster.term}  metadata version ${cluster.metadataVersion}`,
    `topics ${topicCount}  partitions ${partitionCount}  offline ${offlinePartitionCount}  under-replicated ${underReplicatedPartitionCount}`,
    '',
    table(cluster.brokers, brokerColumns),
    '',
    table(cluster.controllers, controllerColumns),
    ...(failedReplicas.length > 0 ? ['', ...failedReplicas.map(describeFailedReplica)] : []),
  ]);
}

export async function showConfig(terminal: Terminal, options: CommonOptions): Promise<void> {
  const { config } = await withClient(terminal, options, ({ admin }) => admin.clusterConfig.describe());
  await printConfig(terminal, options.output, config);
}

/** Prints all the defaults after the change. */
export async function alterConfig(terminal: Terminal, options: AlterOptions): Promise<void> {
  const changes = changesIn(options);
  const { config } = await withClient(terminal, options, async ({ admin }) => {
    await confirmRemoteLoss(terminal, options, admin, async () =>
      inheritedChanges(admin, (await admin.clusterConfig.alter({ ...changes, validateOnly: true })).config),
    );
    return admin.clusterConfig.alter({ ...changes, validateOnly: options.dryRun ?? false });
  });
  await printConfig(terminal, options.output, config);
  await sayIfDryRun(terminal, options);
}
