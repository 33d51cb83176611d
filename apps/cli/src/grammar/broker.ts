/** The options and help of `fleetmq broker`. */
import { type Command, Option } from 'commander';
import { parseNodeId } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import {
  checked,
  clusterCommand,
  destructive,
  examples,
  lazyActions,
  nodeDryRunHelp,
  onlyWith,
  stallTimeoutOption,
  throttleOption,
} from './options.ts';

export function addBroker(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/broker.ts'));
  const broker = program.command('broker').summary('list, drain and remove brokers');
  clusterCommand(broker, 'list', 'list brokers and their states')
    .addHelpText('after', examples('fleetmq broker list'))
    .action(action((m) => m.listBrokers));
  clusterCommand(broker, 'drain', 'move leadership off a broker, and keep it from leading even after a restart')
    .argument('<id>', "the broker's id", checked(parseNodeId))
    .option('--move-replicas', 'also move its replicas, so that it can be removed')
    .addOption(throttleOption())
    .addOption(new Option('--cancel', 'let the broker lead partitions again').conflicts('moveReplicas'))
    .option('--no-wait', 'start the drain and return')
    .addOption(stallTimeoutOption())
    .hook('preAction', onlyWith('--throttle', '--move-replicas'))
    .addHelpText(
      'after',
      examples('fleetmq broker drain 3', 'fleetmq broker drain 3 --move-replicas --throttle 100MiB/s'),
    )
    .action(action((m) => m.drainBroker));
  destructive(clusterCommand(broker, 'remove', 'unregister a broker that has stopped permanently'))
    .argument('<id>', "the broker's id", checked(parseNodeId))
    .option('--force', 'remove it even if it still holds replicas')
    .description(
      `If the broker has only just stopped, the command waits up to 10 s for its session to expire. ${nodeDryRunHelp}`,
    )
    .addHelpText('after', examples('fleetmq broker remove 3'))
    .action(action((m) => m.removeBroker));
}
