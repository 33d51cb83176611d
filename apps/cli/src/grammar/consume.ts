/** The options and help of `fleetmq consume`. */
import { parseCount } from '@fleetmq/shared';
import { type Command, Option } from 'commander';
import { parseEnd, parseStart } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, examples, lazyActions, partitionsOption, timeHelp } from './options.ts';

const consumeHelp = `
By default the command prints each value on a line, and escapes control characters on a terminal. It
[decodes protobuf](docs/reference/cli.md#protobuf-values), and skips a
[registry's prefix](docs/using/schemas.md#values-from-a-schema-registry). With \`-o ndjson\` or \`-o json\`, it
prints one [JSON record](docs/reference/cli.md#json-records) per line. --format has these fields:

- \`%t\` topic, \`%p\` partition, \`%o\` offset, \`%T\` timestamp in Unix milliseconds
- \`%k\` key, \`%s\` value, \`%h\` headers, \`%K\` key size, \`%S\` value size
- \`%%\` percent sign, and the escapes \`\\n\`, \`\\t\`, \`\\r\`, \`\\0\` and \`\\\\\`

${timeHelp} With an offset as --until, the command waits for every partition to reach that offset. An offset that is
not in the log, or a batch that cannot be decoded, is an error unless you pass --out-of-range or --skip-unreadable.

With --group, committed offsets take precedence over --from. A group commits a batch only after the operating system
has accepted all of its output; it does not call fsync. If the disk fills up, the command fails and the next run
repeats that batch. Prefer -n to piping into \`head\`: records that reach the pipe are committed even if \`head\`
never prints them, and the command notices the closed pipe only at its next write.`;

export function addConsume(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/consume.ts'));
  clusterCommand(program, 'consume <topic>', "print a topic's records, one per line", {
    outputs: ['text', 'ndjson', 'json'],
  })
    .option(
      '--from <position>',
      'earliest, latest, an offset, @TIME, or -N for the last N of each partition (default: earliest with --group, --until or -n, and otherwise latest)',
      checked(parseStart),
    )
    .option('--until <end>', 'stop at end (the current end), an offset or @TIME', checked(parseEnd))
    .option('-n, --count <count>', 'stop after this many records', checked(parseCount))
    .option(
      '-g, --group <group>',
      'join this consumer group and resume from its offsets; the topic can then be a /pattern/',
    )
    .addOption(partitionsOption().conflicts('group'))
    .option('-f, --format <format>', 'print each record in this format (see above)')
    .option('--raw', 'print the exact bytes, without decoding protobuf or escaping control characters')
    .option('--no-schema', 'do not decode protobuf or registry-prefixed values')
    .addOption(
      new Option('--out-of-range <policy>', 'what to do if an offset is not in the log')
        .choices(['error', 'earliest', 'latest'])
        .default('error'),
    )
    .option('--skip-unreadable', 'report a corrupt batch on stderr and continue after it')
    .description(consumeHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq consume orders --until end',
        "fleetmq consume orders --from -10 -f '%p %o %k %s\\n'",
        'fleetmq consume orders --from @-1h30m --until end -o ndjson',
        "fleetmq consume '/^orders/' --group exporters",
      ),
    )
    .action(action((m) => m.consume));
}
