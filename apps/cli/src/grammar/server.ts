/** The options and help of `fleetmq server`. The services parse their own settings, so every other argument is passed on. */
import { type Command, Option } from 'commander';
import { parseId } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, examples, lazyActions } from './options.ts';

const settingsHelp = `
Settings:
  --SECTION.KEY VALUE    set one setting, such as --log.level debug (or FLEETMQ_LOG_LEVEL=debug)
  --config FILE          read settings from a YAML file (or FLEETMQ_CONFIG=FILE)
  --check-config         check the settings without starting, then exit
  --print-config         print every setting with its value and source, then exit
  --print-config-schema  print a JSON Schema of the settings, then exit
  --stop-with-stdin      shut down when stdin closes

Flags override the environment, which overrides the file. Durations and sizes take units: 10s, 1h30m, 64MiB.

Ports:
  Without --role, the server uses ports from 7600 to 7629, and clients connect to the first. --port moves the whole
  range, so keep the ports of two servers on one machine at least 30 apart. --port 0 picks unused ports.

Exit codes: 0 stopped, 1 failure, 2 invalid configuration, 3 port in use.`;

export function addServer(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/server.ts'));
  program
    .command('server')
    .description('run a durable server, alone or in a cluster, or one separate service')
    .argument('[settings...]')
    .addOption(new Option('--role <role>', 'run only this service').choices(['controller', 'broker', 'gateway']))
    .option('--port <port>', 'the same as --listen.client.port (default: 7600)', checked(parseId))
    .allowUnknownOption()
    .addHelpText('after', settingsHelp)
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
