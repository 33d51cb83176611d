/** The options and help of `fleetmq proto`. */
import { type Command, Option } from 'commander';
import { UsageError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';
import { checked, examples, lazyActions, localCommand } from './options.ts';

const exportHelp = `
The command needs no cluster. It writes what a gRPC client needs:

- \`fleetmq/**/*.proto\` has the services that a gateway serves, and the files that they import. Packages and names
  are those of \`proto/\` in the repository.
- \`buf.gen.yaml\` is the template with which \`buf generate\` writes Go stubs. Its first lines have the commands
  for Go and Python.
- \`grpc-service-config.json\` is a [retry policy](docs/reference/grpc.md#retry-policies) that is safe to copy.

By default it exports every service, including administration, which yields about twelve times as much Java as
\`--only v1\`. Most programs need only \`--only v1\`, which selects \`fleetmq.v1.MessageService\`. \`--only client\`
selects the \`ProducerService\`, \`ConsumerService\` and \`MetadataService\` of \`rustmq.client\`. Every selection
has the messages for [error details](docs/reference/grpc.md#error-details).

If a file already exists with other contents, the command writes nothing, unless you add --force. An export deletes
nothing, so remove its \`fleetmq\` directory before you switch to a smaller selection. In the image, export to a
mounted directory that the container's user can write to.

In a project that uses buf, the export reads the nearest \`buf.yaml\` or \`buf.work.yaml\`, and prints the command
that generates Go stubs. It never changes that file or your own \`buf.gen.yaml\`, even with --force. The result
depends on the directory:

- Outside your modules, the export is the same as without buf.
- In a directory that is excluded from a module, it also has a \`buf.yaml\` of its own.
- Inside a module, as after \`buf config init\`, it joins that module. Its files declare a \`go_package\`, and their
  imports begin at the module's root, so give \`protoc\` or Maven that root too. A module can hold only one export.
- In a directory that has your own \`buf.gen.yaml\`, it names its template \`buf.gen.fleetmq.yaml\`, which you pass
  to buf with --template.
- In your project's root, if that is not part of a module, it has that template too, and the printed command adds
  --config.

Your \`buf lint\`, \`buf breaking\` and \`buf generate\` also process an export that has joined a module. To prevent
that, exclude its directory, and export again with --force. For \`stubs\`, that is
\`modules: [{path: ., excludes: [stubs]}]\` in a v2 \`buf.yaml\`, and \`build: {excludes: [stubs]}\` in v1.`;

export function addProto(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/proto.ts'));
  const proto = program.command('proto').summary("export the API's .proto files, to generate gRPC stubs");
  localCommand(proto, 'export', 'write the .proto files under fleetmq/, a buf.gen.yaml and a gRPC service config')
    .argument('[directory]', 'where to write them', 'fleetmq-proto')
    .addOption(
      new Option(
        '--only <api>',
        "only fleetmq.v1, or only rustmq.client's producer, consumer and metadata services",
      ).choices(['v1', 'client']),
    )
    .option(
      '--go-package <path>',
      "the directory's Go import path (default: from the nearest go.mod)",
      checked(parseGoPackage),
    )
    .option('--force', 'replace files that have other contents')
    .description(exportHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq proto export stubs --only v1',
        'fleetmq proto export',
        'fleetmq proto export stubs --go-package example.com/shop/stubs --force',
      ),
    )
    .action(action((m) => m.exportProto));
}

function parseGoPackage(text: string): string {
  if (/^\w[\w.~-]*(\/[\w.~+-]+)*$/.test(text)) return text;
  throw new UsageError('expected a Go import path, such as example.com/shop/stubs');
}
