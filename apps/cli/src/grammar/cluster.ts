/** The options and help of `fleetmq cluster`. */
import { type Command, Option } from 'commander';
import { collectSetting, parseDelay, parseNodeId, parsePositive } from '../arguments/parse.ts';
import { UsageError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';
import {
  altering,
  checked,
  clusterCommand,
  destructive,
  durationOption,
  examples,
  lazyActions,
  onlyWith,
  repeatable,
  stallTimeoutOption,
  throttleOption,
} from './options.ts';
import { addPreflight } from './preflight.ts';

/** The controllers' limit for one reassignment. */
const batchSizeMax = 10_000;

function parseBatchSize(text: string): number {
  const size = parsePositive(text);
  if (size > batchSizeMax) throw new UsageError(`expected at most ${batchSizeMax}`);
  return size;
}

function maxWaitOption(flag: string): Option {
  const description = `with ${flag}, exit with code 3 after this long (default: no limit)`;
  return new Option('--max-wait <duration>', description).argParser(checked(parseDelay));
}

export function addCluster(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/cluster.ts'));
  const health = lazyActions(terminal, () => import('../commands/health.ts'));
  const features = lazyActions(terminal, () => import('../commands/features.ts'));
  const rebalance = lazyActions(terminal, () => import('../commands/rebalance.ts'));
  const cluster = program.command('cluster').description('check, grow, balance, configure and upgrade the cluster');
  clusterCommand(cluster, 'describe', 'show the controllers, the brokers and any failed replicas')
    .addHelpText('after', examples('fleetmq cluster describe --url gateway-1:7600,gateway-2:7600'))
    .action(action((m) => m.describeCluster));
  clusterCommand(cluster, 'health', 'list problems, and exit with code 1 if there are any')
    .option('--nodes', 'judge only nodes and replicas, as a rolling restart needs')
    .option('--watch', 'keep checking, and print each change')
    .option('--exit-when-healthy', 'keep checking until there are no problems')
    .addOption(maxWaitOption('--exit-when-healthy'))
    .addOption(durationOption('--interval', 'the time between checks', '500ms'))
    .hook('preAction', onlyWith('--interval', '--watch', '--exit-when-healthy'))
    .hook('preAction', onlyWith('--max-wait', '--exit-when-healthy'))
    .addHelpText(
      'after',
      examples('fleetmq cluster health', 'fleetmq cluster health --nodes --exit-when-healthy --max-wait 10m'),
    )
    .action(health((m) => m.clusterHealth));
  addServerCommands(cluster, terminal);
  addPreflight(cluster, terminal);
  destructive(clusterCommand(cluster, 'rebalance', 'spread all replicas and leaders evenly over the brokers'))
    .addOption(throttleOption())
    .option('--batch-size <count>', 'the most partitions that are copied at a time', checked(parseBatchSize), 32)
    .addOption(durationOption('--stall-timeout', 'stop waiting for a reassignment that makes no progress', '5m'))
    .addHelpText(
      'after',
      examples('fleetmq cluster rebalance --dry-run', 'fleetmq cluster rebalance --throttle 100MiB/s --yes'),
    )
    .action(rebalance((m) => m.rebalanceCluster));
  clusterCommand(cluster, 'config', 'show the default settings for topics')
    .addHelpText('after', examples('fleetmq cluster config'))
    .action(action((m) => m.showConfig));
  altering(clusterCommand(cluster, 'alter', 'change the default settings for topics'), 'its built-in default')
    .addHelpText('after', examples('fleetmq cluster alter -c retention.ms=3d'))
    .action(action((m) => m.alterConfig));
  clusterCommand(cluster, 'features', 'show the feature levels in use, and the levels that every node supports')
    .addHelpText('after', examples('fleetmq cluster features'))
    .action(features((m) => m.listFeatures));
  destructive(
    clusterCommand(cluster, 'upgrade', 'permanently enable the highest feature levels that every node supports'),
  )
    .option('--feature <name=level>', 'raise only this feature, to this level (repeatable)', repeatable(collectSetting))
    .addHelpText(
      'after',
      examples('fleetmq cluster upgrade --dry-run', 'fleetmq cluster upgrade --feature metadata.version=5'),
    )
    .action(features((m) => m.upgradeCluster));
}

function addServerCommands(cluster: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/servers.ts'));
  clusterCommand(cluster, 'invite', 'print an invitation with which one machine can join')
    .addOption(durationOption('--lifetime', 'how long it is valid, up to 7d', '1h'))
    .addHelpText('after', examples('fleetmq cluster invite --lifetime 10m'))
    .action(action((m) => m.invite));
  clusterCommand(cluster, 'invitations', 'list the invitations that have not expired')
    .addHelpText('after', examples('fleetmq cluster invitations'))
    .action(action((m) => m.listInvitations));
  clusterCommand(cluster, 'revoke-invitation', 'end an invitation before it expires')
    .argument('<id>', 'the ID that cluster invitations shows')
    .addHelpText('after', examples('fleetmq cluster revoke-invitation 3f2a9c1e7b04d865'))
    .action(action((m) => m.revokeInvitation));
  clusterCommand(cluster, 'servers', 'show the servers, and whether the cluster can lose one')
    .option('--wait', 'first wait until the cluster has finished copying and balancing')
    .addOption(maxWaitOption('--wait'))
    .addOption(stallTimeoutOption())
    .hook('preAction', onlyWith('--max-wait', '--wait'))
    .hook('preAction', onlyWith('--stall-timeout', '--wait'))
    .addHelpText('after', examples('fleetmq cluster servers --wait', 'fleetmq cluster servers --wait --max-wait 1h'))
    .action(action((m) => m.listServers));
  destructive(clusterCommand(cluster, 'remove-server', 'permanently remove a live or dead server'))
    .argument('<id>', 'the ID that cluster servers shows', checked(parseNodeId))
    .addOption(stallTimeoutOption())
    .addHelpText('after', examples('fleetmq cluster remove-server 2'))
    .action(action((m) => m.removeServer));
}
