/** The options and help of `fleetmq dev`. */
import type { Command } from 'commander';
import { parseId, parsePositive } from '../arguments/parse.ts';
import { UsageError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';
import { checked, durationOption, examples, lazyActions } from './options.ts';

const devHelp = `
The cluster has controllers, brokers and one gateway. When they are ready, the command prints their addresses as one
line of JSON, in which \`kafka\` is for [Kafka clients](docs/using/kafka.md). An existing data directory needs the
same number of controllers and at least as many brokers as before.

With --secure, the CA and the password of the user \`admin\` are kept in \`security\` in the data directory, and the
line of JSON gains \`"security": { "caFile", "user", "passwordFile" }\`. A directory that has run with --secure does not
start without it, until you have given --security.confirm-open once.`;

export function addDev(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/dev.ts'));
  program
    .command('dev')
    .summary('run a multi-node cluster as local processes until Ctrl-C')
    .option('--secure', 'require TLS and logins, with a CA and an administrator that are kept in the data directory')
    .option('--security.confirm-open', 'turn logins off for a data directory that has run with --secure')
    .option('--data.confirm-migration', "allow the effects that the migration of an old release's data has listed")
    .option('--controllers <count>', 'the number of controllers', checked(parsePositive), 3)
    .option('--brokers <count>', 'the number of brokers', checked(parsePositive), 3)
    .option('--data <directory>', 'where to keep data and logs', '.fleetmq')
    .option(
      '--port <port>',
      "the gateway's port; broker N uses port + 10N, and controller N port + 101 + 10N",
      checked(parseId),
      7600,
    )
    .option('--free-ports', 'pick unused ports; the same as --port 0')
    .addOption(durationOption('--timeout', 'how long to wait for the cluster to start', '1m'))
    .option('--backup.url <url>', 'back up continuously to s3://BUCKET/PREFIX or file:///PATH')
    .option('--log-level <level>', 'the log level of every process')
    .option('-q, --quiet', 'print only errors to stderr')
    .hook('preAction', (command) => {
      if (command.getOptionValue('freePorts') !== true) return;
      if (command.getOptionValueSource('port') === 'cli' && command.getOptionValue('port') !== 0) {
        throw new UsageError('--port cannot be used with --free-ports');
      }
      command.setOptionValue('port', 0);
    })
    .description(devHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq dev',
        'fleetmq dev --secure',
        'fleetmq dev --backup.url file:///mnt/backup',
        'fleetmq dev --controllers 1 --brokers 1 --data /tmp/scratch --free-ports',
      ),
    )
    .action(action((m) => m.dev));
}
