/** The options and help of `fleetmq controller`. */
import type { Command } from 'commander';
import { parseAddress, parseNodeId } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import {
  checked,
  clusterCommand,
  destructive,
  examples,
  lazyActions,
  nodeDryRunHelp,
  stallTimeoutOption,
} from './options.ts';

/** The argument and options that name a new controller. */
function joining(command: Command): Command {
  return command
    .argument(
      '<host:port>',
      'the internal listener of a controller that runs with quorum.join=true',
      checked(parseAddress),
    )
    .option('--id <id>', 'the id that the new controller must have', checked(parseNodeId))
    .option('--disk-id <id>', "the new controller's disk id, if it is not running yet")
    .option('--no-wait', 'return before the new controller is a voter')
    .addOption(stallTimeoutOption());
}

export function addController(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/controller.ts'));
  const controller = program.command('controller').summary("inspect and change the controllers' Raft quorum");
  clusterCommand(controller, 'status', 'show the leader, voters and learners, and how far each has replicated')
    .addHelpText('after', examples('fleetmq controller status'))
    .action(action((m) => m.listControllers));
  joining(clusterCommand(controller, 'add', 'add a controller, and wait until it is a voter'))
    .option('--learner', 'add it as a non-voting learner')
    .addHelpText('after', examples('fleetmq controller add controller-4:7701'))
    .action(action((m) => m.addController));
  const replace = clusterCommand(
    controller,
    'replace',
    'replace a voter with a new controller, and wait until that is done',
  );
  destructive(joining(replace.argument('<id>', 'the controller to replace', checked(parseNodeId))))
    .description(nodeDryRunHelp)
    .addHelpText('after', examples('fleetmq controller replace 2 controller-4:7701'))
    .action(action((m) => m.replaceController));
  destructive(clusterCommand(controller, 'remove', 'remove a controller; its data directory can never rejoin'))
    .argument('<id>', "the controller's id", checked(parseNodeId))
    .option('--force', 'remove it even if the remaining voters have no active majority')
    .description(nodeDryRunHelp)
    .addHelpText('after', examples('fleetmq controller remove 2'))
    .action(action((m) => m.removeController));
  clusterCommand(controller, 'transfer', 'transfer Raft leadership to another controller')
    .argument('[id]', 'the new leader (default: the most up-to-date voter)', checked(parseNodeId))
    .addHelpText('after', examples('fleetmq controller transfer 2'))
    .action(action((m) => m.transferController));
}
