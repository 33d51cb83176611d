/** The options and help of `fleetmq cluster preflight`. The Helm chart's upgrade check runs it, possibly from another release. */
import type { Command } from 'commander';
import { parsePositive } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, durationOption, examples, lazyActions } from './options.ts';

const preflightHelp = `
This is the Helm chart's [upgrade check](docs/operating/containers.md#the-upgrade-check), and it changes nothing. If
a service could not start, or the cluster still needs a departing node, it prints what to do first and exits with
code 1. It calls the controllers directly, and takes no --url or login.

\`FLEETMQ_\` variables apply to all three files of --settings. A stopped node whose ID is above
--current-controllers or --current-brokers has already left, and is no reason to refuse. Without \`tls.crt\` in the
directory of --certs, the command does not use TLS.

If the controllers have no leader within --timeout, the command warns, and refuses only if a node between the new
and the current count may be running.`;

export function addPreflight(cluster: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/preflight.ts'));
  const count = checked(parsePositive);
  cluster
    .command('preflight')
    .summary('check new settings and node counts before you deploy them')
    .requiredOption('--settings <directory>', 'the directory with controller.yaml, broker.yaml and gateway.yaml')
    .requiredOption('--controllers <count>', 'the controllers will have the IDs from 1 to this', count)
    .requiredOption('--brokers <count>', 'the brokers will have the IDs from 1 to this', count)
    .option('--current-controllers <count>', 'the number of controllers that are deployed now', count)
    .option('--current-brokers <count>', 'the number of brokers that are deployed now', count)
    .requiredOption('--controller-address <host:port>', "the controllers' internal listeners, with {id} for the ID")
    .requiredOption('--broker-address <host:port>', "the brokers' internal listeners, with {id} for the ID")
    .option('--join', 'new controllers will have quorum.join=true')
    .option('--certs <directory>', "use TLS if this has ca.crt, and a controller's tls.crt and tls.key")
    .addOption(durationOption('--timeout', 'how long to wait for the controllers', '15s'))
    .description(preflightHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq cluster preflight --settings new --controllers 3 --brokers 4 --controller-address c{id}:7621 --broker-address b{id}:7611',
      ),
    )
    .action(action((m) => m.preflight));
}
