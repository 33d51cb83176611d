/** The options and help of `fleetmq consume`. */
import { parseCount } from '@fleetmq/shared';
import { type Command, Option } from 'commander';
import { parseEnd, parseStart } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, examples, lazyActions, partitionsOption } from './options.ts';

const formats = `
Format:
  %t topic, %p partition, %o offset, %T timestamp in Unix milliseconds
  %k key, %s value, %h headers, %K key size, %S value size
  %% percent sign, and the escapes \\n \\t \\r \\0 \\\\

TIME is ISO 8601 (2026-01-31T09:00:00Z), Unix seconds or milliseconds, or an age (-2h).`;

export function addConsume(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/consume.ts'));
  clusterCommand(program, 'consume <topic>', "print a topic's records, one per line", {
    outputs: ['text', 'ndjson', 'json'],
  })
    .option(
      '--from <position>',
      'earliest, latest, an offset, @TIME, or -N for the last N of each partition (default: latest)',
      checked(parseStart),
    )
    .option('--until <end>', 'stop at end (the current end), an offset or @TIME', checked(parseEnd))
    .option('-n, --count <count>', 'stop after this many records', checked(parseCount))
    .option(
      '-g, --group <group>',
      'join this consumer group and resume from its offsets; the topic can then be a /pattern/',
    )
    .addOption(partitionsOption().conflicts('group'))
    .option('-f, --format <format>', 'print each record in this format (see below)')
    .option('--raw', 'print the exact bytes, without decoding protobuf or escaping control characters')
    .option('--no-schema', 'do not decode protobuf or registry-prefixed values')
    .addOption(
      new Option('--out-of-range <policy>', 'what to do if an offset is not in the log')
        .choices(['error', 'earliest', 'latest'])
        .default('error'),
    )
    .option('--skip-unreadable', 'report a corrupt batch on stderr and continue after it')
    .addHelpText('after', formats)
    .addHelpText(
      'after',
      examples(
        'fleetmq consume orders --from earliest --until end',
        "fleetmq consume orders --from -10 -f '%p %o %k %s\\n'",
        'fleetmq consume orders --from @-1h30m --until end -o ndjson',
        "fleetmq consume '/^orders/' --group exporters --from earliest",
      ),
    )
    .action(action((m) => m.consume));
}
