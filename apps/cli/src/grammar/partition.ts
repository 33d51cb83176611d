/** The options and help of `fleetmq partition`. */
import { type Command, Option } from 'commander';
import { collectNames, parseBrokerIds, parseNodeId, parsePositive } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import {
  checked,
  clusterCommand,
  destructive,
  examples,
  lazyActions,
  partitionsOption,
  repeatable,
  stallTimeoutOption,
  throttleOption,
} from './options.ts';

const repairHelp = `
The command needs ALTER on the cluster, and its --timeout applies to each 64 MiB of a log. Except in a dry run, it
exits with code 1 if a batch stays corrupt. See [the runbook](docs/operating/runbooks.md#a-batch-is-corrupt).

It prints a row for each corrupt range of each replica. In JSON, a row has \`topic\`, \`partition\`, \`brokerId\`,
\`startOffset\`, \`endOffset\` (exclusive), \`source\`, \`keptPath\`, \`unreadableSources\` and an \`outcome\`:
\`repaired\`, \`given-up\`, \`repairable\` (in a dry run), \`no-copy\` or \`source-down\`.`;

function collectSources(text: string, before: readonly string[] = []): string[] {
  return [...before, ...collectNames(text).map((name) => (name === 'backup' ? name : `broker ${parseNodeId(name)}`))];
}

export function addPartition(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/partition.ts'));
  const leaders = lazyActions(terminal, () => import('../commands/leaders.ts'));
  const repair = lazyActions(terminal, () => import('../commands/partition-repair.ts'));
  const partition = program.command('partition').summary('reassign replicas, transfer leadership and repair logs');
  clusterCommand(partition, 'move <topic>', "reassign a topic's replicas, by default to balance the brokers")
    .addOption(partitionsOption())
    .option('--to <ids>', 'the target brokers, preferred leader first, such as 4,5,6', checked(parseBrokerIds))
    .addOption(
      new Option('-r, --replication-factor <count>', 'the new number of replicas')
        .argParser(checked(parsePositive))
        .conflicts('to'),
    )
    .addOption(throttleOption())
    .option('--dry-run', 'show the plan without starting it')
    .option('--no-wait', 'start the reassignment and return')
    .addOption(stallTimeoutOption())
    .description('See [the runbook](docs/operating/runbooks.md#reassign-partitions).')
    .addHelpText(
      'after',
      examples('fleetmq partition move orders -r 3 --dry-run', 'fleetmq partition move orders -p 0-5 --to 4,5,6'),
    )
    .action(action((m) => m.movePartitions));
  clusterCommand(
    partition,
    'lead [topic]',
    'transfer leadership, by default to the preferred replica of every partition',
  )
    .addOption(partitionsOption())
    .option('--to <id>', 'the broker that should lead', checked(parseNodeId))
    .option(
      '--unsafe-lose-records',
      'if no in-sync replica is left, elect the --to broker and lose the records that it lacks',
    )
    .addHelpText('after', examples('fleetmq partition lead', 'fleetmq partition lead orders -p 3 --to 2'))
    .action(leaders((m) => m.electLeaders));
  clusterCommand(partition, 'repair <topic>', 'replace corrupt batches with a copy from another replica or the backup')
    .addOption(partitionsOption())
    .option('--dry-run', 'show the corrupt offsets and their copies without changing anything')
    .option('--unsafe-lose-records', 'if no intact copy is found, give up the corrupt records')
    .option(
      '--gone <sources>',
      'do not wait for these unreadable sources: broker IDs or "backup" (repeatable)',
      repeatable(collectSources),
    )
    .description(repairHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq partition repair orders --dry-run',
        'fleetmq partition repair orders -p 3 --unsafe-lose-records',
      ),
    )
    .action(repair((m) => m.repairPartitions));
  clusterCommand(partition, 'moves', 'list running and recent reassignments')
    .option('--watch', 'keep checking, and print each change')
    .addHelpText('after', examples('fleetmq partition moves --watch'))
    .action(action((m) => m.listMoves));
  clusterCommand(partition, 'attach <reassignment>', 'wait for a running reassignment')
    .addOption(stallTimeoutOption())
    .addHelpText('after', examples('fleetmq partition attach ID'))
    .action(action((m) => m.attachToMove));
  destructive(
    clusterCommand(
      partition,
      'cancel <reassignment>',
      'return the partitions that have not moved yet to their old replicas',
    ),
  )
    .addHelpText('after', examples('fleetmq partition cancel ID'))
    .action(action((m) => m.cancelMove));
}
