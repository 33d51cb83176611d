/** The options and help of `fleetmq query` and `fleetmq events`. */
import { parseByteSize } from '@fleetmq/shared';
import { type Command, Option } from 'commander';
import { collectNames, parseDelay, parseEnd, parsePosition, parsePositive } from '../arguments/parse.ts';
import { collectExpressions, parseWindow } from '../query/arguments.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, examples, lazyActions, partitionsOption, repeatable, timeHelp } from './options.ts';

const expressionsHelp = `
[Expressions](docs/reference/query-language.md) are CEL, over \`value\` (the parsed JSON), \`text\`, \`bytes\`,
\`key\`, \`headers\`, \`timestamp\`, \`offset\`, \`partition\` and \`topic\`. ${timeHelp}`;

const queryHelp = `
The [query](docs/using/querying.md) runs at the gateway, by default over everything that is stored when it starts.
With --follow, an aggregate updates in place on a terminal. Elsewhere, each changed row is printed again. With
--limit, an aggregate still covers its whole range.

${expressionsHelp}

Integers are written as numbers with all their digits, in every format. These are the formats of --output:

- \`table\` shortens text to fit a terminal, and rounds numbers that have more than 9 decimals. Null is \`-\`.
- \`ndjson\` has one object per row, or one [JSON record](docs/reference/cli.md#json-records) per line.
- \`json\` is one object with \`results\`, \`complete\`, \`stopReason\`, \`pageToken\` and the totals. With
  --follow, it is the same as \`ndjson\`.
- \`csv\` has a header, and then one line per result. Null is an empty field. Text that begins like a formula
  (\`=\`, \`+\`, \`-\` or \`@\`) gets a leading apostrophe, unless it is a number or you pass --no-formula-guard.

If --scan-max, --time-max or Ctrl-C stops a query before the end of its history, the command prints what it has,
says what share that covers, and exits with 1. Continue with the printed --page-token. An interrupted aggregate
prints no rows.

Records for which an expression failed are counted on stderr, in total and for each aggregate, even with --quiet.
They do not change the exit code.`;

const eventsHelp = `
The command prints new records of the topics. Without a topic, or with --cluster, it prints
[changes in the cluster](docs/reference/query-language.md#cluster-events).

${expressionsHelp}`;

export function addQuery(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/query.ts'));
  const command = clusterCommand(program, 'query <topic...>', 'search, project or aggregate records', {
    outputs: ['table', 'json', 'ndjson', 'csv'],
  });
  filtering(command)
    .option(
      '-s, --select <list>',
      'print these columns: expressions or aggregates, such as count(), avg(x), count_distinct(x) and percentile(x, 0.95), each with an optional "as NAME"',
      repeatable(collectExpressions),
    )
    .option('-g, --group-by <list>', 'print one row per value of these expressions', repeatable(collectExpressions))
    .option('--window <duration>', 'also group by time, in windows such as 1m', checked(parseWindow))
    .option('--order-by <column>', 'sort the rows of an aggregate by this column; add " desc" to reverse')
    .addOption(new Option('-f, --follow', 'continue with new records until Ctrl-C').conflicts(['until', 'newestFirst']))
    .option('--from <position>', 'earliest, latest, an offset or @TIME (default: earliest)', checked(parsePosition))
    .option('--until <end>', 'end, an offset or @TIME (default: end)', checked(parseEnd))
    .addOption(partitionsOption())
    .option('--newest-first', 'read backward, from --until to --from')
    .option(
      '-n, --limit <count>',
      'print at most this many results (default: 1,000 in a table on a terminal, except for aggregates and --follow)',
      checked(parsePositive),
    )
    .option('--scan-max <size>', 'stop after reading about this much, such as 1GiB', checked(parseByteSize))
    .option('--time-max <duration>', 'stop after this long', checked(parseDelay))
    .option('--page-token <token>', 'continue where the same query stopped')
    .option('--no-formula-guard', 'with -o csv, do not put an apostrophe before text that begins like a formula')
    .option('--validate', 'check the query and print its columns, without reading records')
    .description(queryHelp)
    .addHelpText(
      'after',
      examples(
        `fleetmq query logs --where 'value.level == "error"' --newest-first -n 50`,
        "fleetmq query flights --select 'key, value.delay as delay' --from @-1h -o csv",
        "fleetmq query flights --group-by value.origin --select 'avg(value.delay) as delay' --order-by 'delay desc' -n 10",
        "fleetmq query orders --select 'count(), sum(value.total)' --window 1m --follow",
      ),
    )
    .action(action((m) => m.query));
}

export function addEvents(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/events.ts'));
  const command = clusterCommand(program, 'events [topic...]', 'watch new records and changes in the cluster', {
    outputs: ['text', 'ndjson', 'json'],
  });
  filtering(command)
    .option(
      '--cluster <list>',
      'cluster events to show: topic, leader, broker or group (default: all of them, unless a topic is given)',
      repeatable(collectNames),
    )
    .option('--from <position>', 'earliest, latest, an offset or @TIME (default: latest)', checked(parsePosition))
    .addOption(partitionsOption())
    .option('--cursor <cursor>', 'continue where an earlier run stopped')
    .option('--rate <count>', 'skip records above this many per second (default: 1,000)', checked(parsePositive))
    .option('-n, --count <count>', 'stop after this many records and cluster events', checked(parsePositive))
    .description(eventsHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq events',
        'fleetmq events --cluster leader,broker -o ndjson',
        "fleetmq events logs --where 'value.status >= 500' --rate 20",
      ),
    )
    .action(action((m) => m.events));
}

function filtering(command: Command): Command {
  return command
    .option('-w, --where <expression>', 'only records for which this is true')
    .option('--no-schema', 'print whole records without decoding protobuf or registry-prefixed values')
    .option('--uncommitted', 'also read open and aborted transactions');
}
