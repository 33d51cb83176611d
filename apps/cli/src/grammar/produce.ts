/** The options and help of `fleetmq produce`. */
import { parseCount } from '@fleetmq/shared';
import { type Command, Option } from 'commander';
import { collectPair, parseAcks, parseEncoding, parseId } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, durationOption, examples, lazyActions, repeatable } from './options.ts';

const produceHelp = `
Unless you pass --raw, the input is [decompressed and converted](docs/reference/cli.md#input-files), and LF, CRLF
and CR all end a line. Other bytes are stored as they are, but a NUL byte in the first record is refused. Blank lines
are skipped and counted. On a topic with a protobuf schema, each value is
[encoded from JSON](docs/reference/cli.md#protobuf-values).

--ndjson reads the [JSON records](docs/reference/cli.md#json-records) that \`consume -o ndjson\` writes: one per
line, indented, or in an array. To store whole objects, omit --ndjson or use --json-values.

At a bad line, the command writes the records before it, and its error has the --skip value that resumes there. If
the cluster fails in the middle of the input, later records may already have been written.`;

export function addProduce(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/produce.ts'));
  clusterCommand(program, 'produce <topic>', 'write each line of stdin or a file as a record', {
    outputs: ['none', 'table', 'json', 'ndjson'],
    timeout: durationOption('--timeout', 'how long to keep retrying a record', '2m'),
  })
    .option('-k, --key <text>', 'the key of every record')
    .addOption(
      new Option(
        '-K, --key-separator <text>',
        'split each line into key and value at the first occurrence of this text, without interpreting CSV quoting; \\t is a tab',
      ).conflicts('key'),
    )
    .option('-H, --header <name=value>', 'add a header to every record (repeatable)', repeatable(collectPair))
    .option('-p, --partition <number>', 'write every record to this partition', checked(parseId))
    .option('--create', 'create the topic, with default settings, if it does not exist')
    .option('--tombstones', 'write empty values as tombstones; without -K, that includes empty lines')
    .option('-a, --acks <level>', 'all, majority, leader, none or a replica count (default: all)', checked(parseAcks))
    .addOption(new Option('-z, --compression <codec>', 'compress batches').choices(['none', 'lz4', 'zstd', 'snappy']))
    .optionsGroup('Input options:')
    .option('-f, --file <path>', 'read this file instead of stdin; gzip and zstd are decompressed')
    .addOption(
      new Option(
        '--ndjson',
        'read JSON records with the fields key, value, headers, partition and timestamp',
      ).conflicts(['key', 'keySeparator']),
    )
    .addOption(
      new Option(
        '--json-values',
        'write each JSON value, or each element of a JSON array, as the value of a record',
      ).conflicts(['ndjson', 'keySeparator', 'tombstones']),
    )
    .option(
      '--encoding <name>',
      'convert the input from this encoding, such as latin1, to UTF-8',
      checked(parseEncoding),
    )
    .addOption(
      new Option('--keep-blank-lines', 'write blank lines as records instead of skipping them').conflicts([
        'ndjson',
        'jsonValues',
        'keySeparator',
      ]),
    )
    .addOption(
      new Option('--raw', 'split the input at LF and keep every other byte as it is; implies --no-schema').conflicts([
        'ndjson',
        'jsonValues',
        'encoding',
      ]),
    )
    .option('--no-schema', 'do not encode JSON values for a protobuf topic')
    .option('--skip <count>', 'skip this many records of the input, to resume after an error', checked(parseCount))
    .description(produceHelp)
    .addHelpText(
      'after',
      examples(
        'echo hello | fleetmq produce greetings',
        "echo 'alice:hello' | fleetmq produce greetings -K : -H source=cli",
        'fleetmq produce logs -f app.log.gz -z zstd -o table',
        'fleetmq produce readings -f readings.json --json-values',
        'fleetmq consume orders --from earliest --until end -o ndjson | fleetmq produce copy --ndjson',
      ),
    )
    .action(action((m) => m.produce));
}
