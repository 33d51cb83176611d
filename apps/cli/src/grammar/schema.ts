/** The options and help of `fleetmq schema`. */
import type { Command } from 'commander';
import { parseEncoding, parsePositive } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, destructive, examples, lazyActions } from './options.ts';

const fileHelp = `
The file is a JSON Schema, or the binary output of \`buf build\`, and \`-\` is stdin. It is
[decompressed and converted](docs/reference/cli.md#input-files) like other input.

To allow new enum values, variants and wider bounds, run
\`fleetmq topic alter TOPIC -c schema.compatibility=backward\`. See [Schemas](docs/using/schemas.md).`;

export function addSchema(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/schema.ts'));
  const schema = program.command('schema').summary('manage the protobuf and JSON schemas of topics');
  withFile(clusterCommand(schema, 'set <topic> <file>', "add a version of a topic's schema"))
    .option('--force', 'add the version even if it breaks or equals an earlier one')
    .addHelpText(
      'after',
      examples(
        'buf build -o - | fleetmq schema set orders - --message shop.Order',
        'fleetmq schema set readings reading.schema.json',
      ),
    )
    .action(action((m) => m.setSchema));
  withFile(
    clusterCommand(
      schema,
      'check <topic> <file>',
      'list the findings that would stop a new version, and exit with 1 if there are any',
    ),
  )
    .option('--reject-superseded', 'also fail for an earlier version that breaks a later one')
    .addHelpText('after', examples('buf build -o - | fleetmq schema check orders -'))
    .action(action((m) => m.checkSchema));
  clusterCommand(schema, 'get <topic>', "show the fields of a topic's schema, or its JSON Schema")
    .option('--version <number>', 'show this version instead of the newest', checked(parsePositive))
    .option('--out <file>', 'write the stored descriptor set or JSON Schema to this file, or to stdout for -')
    .addHelpText(
      'after',
      examples('fleetmq schema get orders', 'fleetmq schema get orders --version 1 --out orders.binpb'),
    )
    .action(action((m) => m.getSchema));
  clusterCommand(schema, 'list [topic]', "list the topics that have a schema, or one topic's versions")
    .addHelpText('after', examples('fleetmq schema list', 'fleetmq schema list orders'))
    .action(action((m) => m.listSchemas));
  destructive(clusterCommand(schema, 'delete <topic>', "delete a topic's schema, and keep its records"))
    .option('--version <number>', 'delete only this version', checked(parsePositive))
    .addHelpText('after', examples('fleetmq schema delete orders --version 2'))
    .action(action((m) => m.deleteSchema));
}

function withFile(command: Command): Command {
  return command
    .option('-m, --message <name>', "the protobuf message, such as shop.Order (default: the newest version's)")
    .option('--encoding <name>', 'the encoding of a JSON Schema, such as latin1', checked(parseEncoding))
    .description(fileHelp);
}
