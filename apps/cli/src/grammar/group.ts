/** The options and help of `fleetmq group`. */
import type { Command } from 'commander';
import { collectNames, parsePosition } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import {
  checked,
  clusterCommand,
  destructive,
  durationOption,
  examples,
  lazyActions,
  onlyWith,
  partitionsOption,
  repeatable,
} from './options.ts';

export function addGroup(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/group.ts'));
  const changes = lazyActions(terminal, () => import('../commands/group-offsets.ts'));
  const group = program.command('group').summary('inspect, reset and delete consumer groups');
  clusterCommand(group, 'list', 'list groups and their lag')
    .option('--prefix <text>', 'only groups whose id starts with this')
    .description('The lag is the total over all partitions, or `-` if it is unknown.')
    .addHelpText('after', examples('fleetmq group list'))
    .action(action((m) => m.listGroups));
  clusterCommand(
    group,
    'describe <group>',
    "show a group's members with their hosts, and each partition's offset and lag",
  )
    .option('--watch', 'keep printing until Ctrl-C')
    .addOption(durationOption('--interval', 'the time between updates of --watch', '1s'))
    .hook('preAction', onlyWith('--interval', '--watch'))
    .addHelpText('after', examples('fleetmq group describe workers --watch --interval 5s'))
    .action(action((m) => m.describeGroup));
  clusterCommand(group, 'seek <group>', 'reset the offsets of a group that has no members')
    .alias('reset')
    .requiredOption('--to <position>', 'earliest, latest, an offset or @TIME', checked(parsePosition))
    .option('-t, --topic <topic>', 'only this topic (repeatable)', repeatable(collectNames))
    .addOption(partitionsOption())
    .option('--dry-run', 'show the new offsets without committing them')
    .description(
      'The command resets every partition of the topics in which the group has committed, and prints the previous offsets too.',
    )
    .addHelpText(
      'after',
      examples('fleetmq group seek workers --to @-2h --dry-run', 'fleetmq group seek workers --to 5000 -t orders -p 3'),
    )
    .action(changes((m) => m.seekGroup));
  destructive(clusterCommand(group, 'remove-member <group> <member>', 'free the partitions of a member that has died'))
    .description(
      'The member can be of any protocol. Name it by its member ID or instance ID. A running member joins again.',
    )
    .addHelpText('after', examples('fleetmq group remove-member workers 4f1c9a7e52d04b6c8e3a1d7f90b2c5e6'))
    .action(changes((m) => m.removeMember));
  destructive(clusterCommand(group, 'delete <group>', 'delete a group that has no members, and its offsets'))
    .addHelpText('after', examples('fleetmq group delete workers'))
    .action(changes((m) => m.deleteGroup));
  destructive(clusterCommand(group, 'delete-offsets <group> <topic>', "delete a group's offsets for one topic"))
    .description('No member of the group may subscribe to the topic.')
    .addHelpText('after', examples('fleetmq group delete-offsets workers old-orders'))
    .action(changes((m) => m.deleteOffsets));
}
