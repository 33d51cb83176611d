/** The options and help of `fleetmq proto`. */
import { type Command, Option } from 'commander';
import { UsageError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';
import { checked, examples, lazyActions, localCommand } from './options.ts';

export function addProto(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/proto.ts'));
  const proto = program.command('proto').description("export the API's .proto files, to generate gRPC stubs");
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
