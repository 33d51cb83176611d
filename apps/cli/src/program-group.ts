/** The grammar of consumer groups. */
import type { Command } from 'commander';
import type { DeleteGroupOptions, DescribeGroupOptions, ListGroupsOptions, SeekOptions } from './commands/group.ts';
import { checked, common } from './grammar.ts';
import { collectName, collectPartitions, parseDuration, parsePosition } from './parse.ts';
import type { Terminal } from './terminal.ts';

export function addGroup(program: Command, terminal: Terminal): void {
  const group = program.command('group').description('consumer groups: who reads, and how far they are');
  const outputs = 'table, json or ndjson';
  common(group.command('list'), outputs)
    .description('the groups')
    .option('--prefix <text>', 'only ids that begin so')
    .action(async (options: ListGroupsOptions) => (await import('./commands/group.ts')).listGroups(terminal, options));
  common(group.command('describe <group>'), outputs)
    .description('members, offsets and lag of a group')
    .option('--watch', 'look again and again')
    .option('--interval <duration>', 'between two looks', checked(parseDuration), 1000)
    .action(async (id: string, options: DescribeGroupOptions) =>
      (await import('./commands/group.ts')).describeGroup(terminal, id, options),
    );
  common(group.command('seek <group>').alias('reset'), outputs)
    .description('let a group without members go on at another place')
    .requiredOption('--to <place>', 'earliest, latest, an offset or @<time>', checked(parsePosition))
    .option('-t, --topic <name>', 'only of this topic; may be given more than once', checked(collectName))
    .option('-p, --partition <numbers>', 'only these partitions: 3, 0,2 or 0-5', checked(collectPartitions))
    .option('--dry-run', 'only show what would be')
    .action(async (id: string, options: SeekOptions) =>
      (await import('./commands/group.ts')).seekGroup(terminal, id, options),
    );
  common(group.command('delete <group>'), outputs)
    .description('delete a group without members, with its offsets')
    .option('--yes', 'do not ask')
    .action(async (id: string, options: DeleteGroupOptions) =>
      (await import('./commands/group.ts')).deleteGroup(terminal, id, options),
    );
}
