/** The options and help of `fleetmq load`. */
import { parseCount } from '@fleetmq/shared';
import { type Command, Option } from 'commander';
import { parseEncoding, parseId } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, durationOption, examples, lazyActions, repeatable } from './options.ts';

const loadHelp = `
The command stores each row once, and resumes when you run it again. The file \`-\` is stdin. The input is
[decompressed and converted](docs/reference/cli.md#input-files). See [Loading files](docs/using/loading.md), and the
[CSV options](docs/reference/loading.md#csv).

The load ID defaults to the file's name without its directory, so a different file with the same name is refused
until you give it an --id. A pipe gets a random ID, which an error message shows.

--format takes one of the [formats](docs/reference/loading.md#formats), or \`json\` for an array or indented values.
An [export](docs/reference/loading.md#exports) is recognized as \`records\`. Otherwise the format defaults to the
file's extension, or else its first characters. A file with one JSON array on each line is \`ndjson\`.`;

export function addLoad(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/load.ts'));
  const list = repeatable((name: string, before: string[] = []) => [...before, name]);
  clusterCommand(
    program,
    'load <topic> <file>',
    'load a CSV or JSON file, or exported records, once, and resume if run again',
    {
      timeout: durationOption('--timeout', 'how long to keep retrying a chunk', '2m'),
    },
  )
    .option('--id <name>', "the name under which the load resumes (default: the file's name)")
    .option('-k, --key <expression>', 'a CEL expression for the key of each record, such as value.id')
    .option('-p, --partition <number>', 'write every record to this partition', checked(parseId))
    .option('--create', 'create the topic, with default settings, if it does not exist')
    .option('--allow-duplicates', 'resume even if an interrupted write is too old to be recognized')
    .option('--dry-run', 'check the whole file and show its first records, without a cluster')
    .optionsGroup('Input options:')
    .addOption(
      new Option('--format <name>', "the format of the file (default: by the file's name or content)").choices([
        'csv',
        'ndjson',
        'json',
        'records',
        'batches',
      ]),
    )
    .option('--encoding <name>', 'the encoding of the file, such as windows-1252', checked(parseEncoding))
    .optionsGroup('CSV options:')
    .option('--delimiter <character>', 'the character between cells; \\t is a tab (default: detected)')
    .option('--header-line <number>', 'the line that names the columns (default: detected)', checked(parseCount))
    .option('--columns <names>', 'the column names of a file without a header, separated by commas')
    .option('--skip-footer <rows>', 'leave out this many rows at the end', checked(parseCount))
    .option('--quoting', 'read quotes as RFC 4180 does, even where that is in doubt')
    .option('--no-quoting', 'read quotes as ordinary characters, as many TSV files need')
    .addOption(new Option('--decimal-mark <character>', 'the decimal mark of numbers').choices(['.', ',']))
    .option('--point-column <name>', 'read this column with a decimal point, unlike the others (repeatable)', list)
    .option('--null <text>', 'store cells with this text as null (repeatable)', list)
    .option('--pad-rows', 'fill rows that have too few cells with nulls')
    .option('--text-column <name>', 'keep the values of this column as text (repeatable)', list)
    .description(loadHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq load flights flights.csv',
        'fleetmq load payments bank.csv --columns date,payee,amount --dry-run',
        'fleetmq load orders orders.ndjson.gz --key value.customer',
        'fleetmq load shops export.csv --id shops-may --encoding windows-1252 --text-column zip',
        'curl -s https://example.com/events.ndjson | fleetmq load events - --id events-1',
      ),
    )
    .action(action((m) => m.load));
}
