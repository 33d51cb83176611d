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

const healthHelp = `
The command shows the cluster's [conditions](docs/operating/monitoring.md#conditions) and their remedies. With
--exit-when-healthy, it exits with code 3 if no gateway responds within --timeout. Once one responds, only
--max-wait ends [the wait](docs/reference/cli.md#waiting).`;

const rebalanceHelp = `
The command needs ALTER on the cluster and DESCRIBE on every topic. See
[the runbook](docs/operating/runbooks.md#rebalance-the-cluster).

With \`-o json\`, it prints one document at the end, with the \`brokers\` before and after, the \`moves\`, and the
totals \`replicaMoves\`, \`leaderChanges\` and \`bytesToCopy\`. The last is absent if a leader does not report its
size. \`skipped\` lists the partitions that were \`offline\`, \`under-replicated\`, \`restoring\` or \`changed\`.
\`balanced\` says whether nothing was skipped and another run would change nothing. A dry run has \`dryRun\`
instead.`;

const progressHelp = `
For --stall-timeout, progress means that the cluster copies more bytes, finishes a partition, changes its members or
voters, or starts a new step. Waiting for a dead server or repeating earlier steps is not progress.`;

const serversHelp = `
--wait shows progress until nothing is left to do, and fails if the cluster still cannot lose a server then. See
[Servers](docs/operating/servers.md).

${progressHelp}

The cluster reports no progress within the step \`replicas are catching up\`, so use --max-wait instead of
--stall-timeout after a server's long outage.`;

const removeServerHelp = `
The command [removes the server](docs/operating/servers.md#removing-or-replacing-a-server), and waits until it is
gone.

${progressHelp} The cluster reports no progress within the step \`replicas are catching up\`.`;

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
  const cluster = program
    .command('cluster')
    .summary('check, grow, balance, configure and upgrade the cluster')
    .description('See the [runbooks](docs/operating/runbooks.md).');
  clusterCommand(cluster, 'describe', 'show the controllers, the brokers and any failed replicas')
    .description('The counts of topics and partitions include the internal ones.')
    .addHelpText('after', examples('fleetmq cluster describe --url gateway-1:7600,gateway-2:7600'))
    .action(action((m) => m.describeCluster));
  clusterCommand(cluster, 'health', 'list problems, and exit with code 1 if one is unhealthy')
    .option('--nodes', 'judge only nodes and replicas, as a rolling restart needs')
    .option('--watch', 'keep checking, and print each change')
    .option('--exit-when-healthy', 'keep checking until there are no problems')
    .addOption(maxWaitOption('--exit-when-healthy'))
    .addOption(durationOption('--interval', 'the time between checks', '500ms'))
    .hook('preAction', onlyWith('--interval', '--watch', '--exit-when-healthy'))
    .hook('preAction', onlyWith('--max-wait', '--exit-when-healthy'))
    .description(healthHelp)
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
    .addOption(
      durationOption('--stall-timeout', 'exit with code 1 once a batch has made no progress for this long', '5m'),
    )
    .description(rebalanceHelp)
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
    .description('See [Feature levels](docs/operating/upgrades.md#feature-levels).')
    .addHelpText(
      'after',
      examples('fleetmq cluster upgrade --dry-run', 'fleetmq cluster upgrade --feature metadata.version=25'),
    )
    .action(features((m) => m.upgradeCluster));
}

function addServerCommands(cluster: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/servers.ts'));
  clusterCommand(cluster, 'invite', 'print an invitation with which one machine can join')
    .addOption(durationOption('--lifetime', 'how long it is valid, up to 7d', '1h'))
    .description('See [From one server to three](docs/operating/deployment.md#from-one-server-to-three).')
    .addHelpText('after', examples('fleetmq cluster invite --lifetime 10m'))
    .action(action((m) => m.invite));
  clusterCommand(cluster, 'invitations', 'list the invitations that have not expired')
    .description('See [Invitations](docs/operating/servers.md#invitations-and-the-cas-key).')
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
    .description(serversHelp)
    .addHelpText('after', examples('fleetmq cluster servers --wait', 'fleetmq cluster servers --wait --max-wait 1h'))
    .action(action((m) => m.listServers));
  destructive(clusterCommand(cluster, 'remove-server', 'permanently remove a live or dead server'))
    .argument('<id>', 'the ID that cluster servers shows', checked(parseNodeId))
    .addOption(stallTimeoutOption())
    .description(removeServerHelp)
    .addHelpText('after', examples('fleetmq cluster remove-server 2'))
    .action(action((m) => m.removeServer));
}
