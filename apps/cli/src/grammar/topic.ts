/** The options and help of `fleetmq topic`. */
import { parseByteSize } from '@fleetmq/shared';
import type { Command } from 'commander';
import { collectSetting, parseId, parsePosition, parsePositive } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import {
  altering,
  checked,
  clusterCommand,
  destructive,
  examples,
  lazyActions,
  partitionsOption,
  repeatable,
} from './options.ts';

const listHelp = `
On a terminal, the table has the following details. Piped output and JSON have them only with --details.

- KIND (\`kind\` in JSON) is \`queue\`, \`table\` for a compacted topic, or \`topic\`.
- RECORDS (\`records\`) is the count of \`topic describe\`. It includes a queue's finished jobs, and the values that
  a table has replaced.
- SIZE (\`sizeBytes\`) is the size of one replica. If a topic is tiered, the columns are LOCAL and REMOTE
  (\`remoteBytes\`).

A detail that is unavailable, for example because a partition has no leader, is \`?\` in the table and absent from
JSON. The command says why on stderr, and still succeeds. It starts no further lookup after 10 s, or after --timeout
if you give it.`;

const describeHelp = `
The record count is the number of offsets without erasure markers, so it includes transaction markers, and compacted
and erased records. The size is that of one replica. With [tiered storage](docs/operating/tiered-storage.md), JSON
has \`remoteBytes\` and \`tieringProblem\` beside \`sizeBytes\`.`;

const valuesHelp = `
A key's current value is its newest committed one. If the values exceed --memory, the command reads the topic again
for each further range of keys. The process can take several times that much memory.`;

export function addTopic(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/topic.ts'));
  const list = lazyActions(terminal, () => import('../commands/topic-list.ts'));
  const values = lazyActions(terminal, () => import('../commands/topic-values.ts'));
  const topic = program.command('topic').summary('create, inspect, change and delete topics');
  clusterCommand(topic, 'create <topic>', 'create a topic')
    .option('-p, --partitions <count>', 'the number of partitions (default: 1)', checked(parsePositive))
    .option('-r, --replication-factor <count>', 'replicas per partition (default: up to 3)', checked(parsePositive))
    .option('-c, --config <name=value>', 'a topic setting (repeatable)', repeatable(collectSetting))
    .option('--if-not-exists', 'succeed without changing anything if the topic exists')
    .description('See [Topic settings](docs/reference/topic-settings.md) for the names that --config takes.')
    .addHelpText(
      'after',
      examples(
        'fleetmq topic create orders -p 6 -c retention.ms=30d',
        'fleetmq topic create profiles -c cleanup.policy=compact',
      ),
    )
    .action(action((m) => m.createTopic));
  clusterCommand(topic, 'list', 'list topics')
    .option('--prefix <text>', 'only topics whose name starts with this')
    .option('--internal', "include the cluster's internal topics")
    .option('--details', "add each topic's kind, records and size (default: in a table on a terminal)")
    .option('--no-details', 'leave them out, even on a terminal')
    .description(listHelp)
    .addHelpText('after', examples('fleetmq topic list', 'fleetmq topic list --prefix orders --details -o json'))
    .action(list((m) => m.listTopics));
  clusterCommand(topic, 'describe <topic>', "show a topic's offsets, sizes, replicas and settings")
    .description(describeHelp)
    .addHelpText('after', examples('fleetmq topic describe orders'))
    .action(action((m) => m.describeTopic));
  clusterCommand(topic, 'values <topic>', 'print the current value of each key, sorted by key', {
    outputs: ['text', 'ndjson', 'json'],
  })
    .option('--prefix <text>', 'only keys that start with this')
    .option('-n, --count <count>', 'stop after this many values', checked(parsePositive))
    .option('-f, --format <format>', "a format as for consume (default: '%k\\t%s\\n')")
    .option('--raw', 'print the exact bytes, without decoding protobuf or escaping control characters')
    .option('--no-schema', 'do not decode protobuf or registry-prefixed values')
    .option(
      '--memory <size>',
      'values beyond this size take further reads of the topic (default: 64MiB)',
      checked(parseByteSize),
    )
    .description(valuesHelp)
    .addHelpText('after', examples('fleetmq topic values profiles --prefix user- -o ndjson'))
    .action(values((m) => m.showValues));
  altering(clusterCommand(topic, 'alter <topic>', "change a topic's settings"), 'the cluster-wide default')
    .description('See [Topic settings](docs/reference/topic-settings.md) for their names.')
    .addHelpText('after', examples("fleetmq topic alter orders -c 'segment.bytes=64 MiB' --remove retention.ms"))
    .action(action((m) => m.alterTopic));
  clusterCommand(topic, 'grow <topic>', 'add partitions, which changes the partition that a key maps to')
    .argument('<total>', 'the number of partitions afterwards', checked(parsePositive))
    .option('--force', 'grow a compacted topic that has records, if every writer keeps its keys in their partitions')
    .option('--dry-run', 'show the new partitions without creating them')
    .addHelpText('after', examples('fleetmq topic grow orders 12'))
    .action(action((m) => m.growTopic));
  addDeletions(topic, terminal);
}

function addDeletions(topic: Command, terminal: Terminal): void {
  const deletion = lazyActions(terminal, () => import('../commands/topic-delete.ts'));
  destructive(
    clusterCommand(topic, 'delete-records <topic>', "delete a topic's oldest records, permanently unless backup is on"),
  )
    .requiredOption('--before <position>', 'latest, an offset or @TIME', checked(parsePosition))
    .addOption(partitionsOption())
    .addHelpText(
      'after',
      examples(
        'fleetmq topic delete-records orders --before @-7d --dry-run',
        'fleetmq topic delete-records orders --before @2026-01-31T09:00:00Z',
        'fleetmq topic delete-records orders --before 5000 -p 3 --yes',
      ),
    )
    .action(deletion((m) => m.deleteRecords));
  destructive(
    clusterCommand(topic, 'erase <topic>', "erase one record, or all of a key's, in a topic with erasable=true"),
  )
    .requiredOption('-k, --key <key>', 'the key, as text')
    .option('--offset <offset>', "the record's offset (default: all records of the key)", checked(parseId))
    .option('-p, --partition <number>', "the record's partition (default: search all)", checked(parseId))
    .description('See [Erasing](docs/reference/topics.md#erasing).')
    .addHelpText(
      'after',
      examples(
        'fleetmq topic erase messages --key room-7 --offset 1042',
        'fleetmq topic erase messages --key room-7 --yes',
      ),
    )
    .action(deletion((m) => m.eraseRecords));
  destructive(
    clusterCommand(topic, 'delete <topic>', 'delete a topic and its records, permanently unless backup is on'),
  )
    .description(`If [backup](docs/operating/backup.md) is on and you are an administrator, the command first waits up to 5 s
      for the last records to be backed up.`)
    .addHelpText('after', examples('fleetmq topic delete orders'))
    .action(deletion((m) => m.deleteTopic));
}
