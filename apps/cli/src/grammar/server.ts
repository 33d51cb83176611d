/** The options and help of `fleetmq server`. The services parse their own settings, so every other argument is passed on. */
import { type Command, Option } from 'commander';
import { parseId } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, examples, lazyActions } from './options.ts';

const serverHelp = `
The command runs a [single-node cluster](docs/operating/deployment.md#a-single-node) in one process, or with
--cluster.address one of [several servers](docs/operating/servers.md). With --role, it runs one service of a larger
cluster. It also takes these arguments:

- \`--SECTION.KEY VALUE\` sets one [setting](docs/operating/configuration.md), such as \`--log.level debug\` (or
  \`FLEETMQ_LOG_LEVEL=debug\`).
- \`--config FILE\` reads settings from a YAML file (or \`FLEETMQ_CONFIG=FILE\`).
- --check-config checks the settings without starting, and exits.
- --print-config prints every setting with its value and source, and exits.
- --print-config-schema prints a JSON Schema of the settings, and exits.
- --stop-with-stdin shuts the server down when stdin closes.

Flags override the environment, which overrides the file. Durations and sizes take units, such as \`10s\`, \`1h30m\`
and \`64MiB\`. The variables that the other commands use to connect, such as \`FLEETMQ_URL\` and \`FLEETMQ_TLS_CA\`,
do not apply.

Without --role, the server uses [ports from 7600 to 7629](docs/operating/deployment.md#listeners), and clients
connect to the first. --port moves the whole range, so keep the ports of two servers on one machine at least 30
apart. \`--port 0\` picks unused ports.

The exit code is 0 if the server was stopped, 1 for a failure, 2 for an invalid configuration, and 3 if a port is in
use.`;

export function addServer(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/server.ts'));
  program
    .command('server')
    .summary('run a durable server, alone or in a cluster, or one separate service')
    .argument('[settings...]')
    .addOption(new Option('--role <role>', 'run only this service').choices(['controller', 'broker', 'gateway']))
    .option('--port <port>', 'the same as --listen.client.port (default: 7600)', checked(parseId))
    .allowUnknownOption()
    .description(serverHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq server',
        'fleetmq server --data.folder /var/lib/fleetmq --port 8600',
        'fleetmq server --backup.url s3://my-bucket/fleetmq',
        'fleetmq server --security.mode secured --listen.client.host 0.0.0.0 --security.tls.hosts mq.example.com',
        'fleetmq server --cluster.address 10.0.0.2 --join-file invitation',
        'fleetmq server --role broker --config /etc/fleetmq/broker.yaml',
      ),
    )
    .action(action((m) => m.server));
}
