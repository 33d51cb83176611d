/** The options and help of `fleetmq backup`. */
import type { Command } from 'commander';
import { collectSetting, parsePositive } from '../arguments/parse.ts';
import { parseTime } from '../arguments/time.ts';
import type { Terminal } from '../terminal.ts';
import {
  checked,
  clusterCommand,
  destructive,
  durationOption,
  examples,
  lazyActions,
  onlyWith,
  repeatable,
  stallTimeoutOption,
} from './options.ts';

const clusterHelp = 'the ID or backup.name of the cluster whose backup to use';

export function addBackup(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/backup.ts'));
  const restore = lazyActions(terminal, () => import('../commands/restore.ts'));
  const backup = program.command('backup').description('check the continuous backup, and restore from it');
  const storeCommand = (name: string, description: string): Command =>
    clusterCommand(backup, name, description, {
      timeout: durationOption('--timeout', 'the deadline for each request that waits for the store', '30m'),
    });
  clusterCommand(backup, 'status', 'show how far behind the backup is, and exit with code 1 if it is not working')
    .addHelpText('after', examples('fleetmq backup status'))
    .action(action((m) => m.showStatus));
  storeCommand('list', 'show the times and topics that can be restored')
    .addHelpText('after', examples('fleetmq backup list'))
    .action(action((m) => m.listBackups));
  storeCommand('verify', 'read a whole backup, and exit with code 1 if anything is missing or corrupt')
    .option('--cluster <id>', clusterHelp)
    .addHelpText('after', examples('fleetmq backup verify'))
    .action(action((m) => m.verifyBackup));
  storeCommand('sync', 'wait until everything that is committed now is in the store')
    .addHelpText('after', examples('fleetmq backup sync --timeout 1m'))
    .action(action((m) => m.syncBackup));
  destructive(
    storeCommand(
      'resume',
      "accept this cluster's data although the store has newer data or has lost the backup",
    ).option('--reclaim', 'delete expired objects again, because no copy of this cluster needs the store'),
  )
    .addHelpText('after', examples('fleetmq backup resume --dry-run'))
    .action(action((m) => m.resumeBackup));
  destructive(
    storeCommand('restore', 'restore a whole cluster or one topic, or attach to an unfinished restore')
      .option('-t, --topic <name>', "restore only this topic and its groups' offsets")
      .option('--as <name>', 'give the topic this name')
      .option(
        '--at <time>',
        'restore to this time, such as 2026-01-31T09:00:00Z or -2h (default: the latest)',
        // Positions write a time as @TIME, so that form works too.
        checked((text) => parseTime(text.replace(/^@/, ''))),
      )
      .option('--cluster <id>', clusterHelp)
      .option('-r, --replication-factor <count>', 'replicas per partition', checked(parsePositive))
      .option('-c, --config <name=value>', 'override a topic setting (repeatable)', repeatable(collectSetting))
      .option('--partial', 'skip the records that are missing or corrupt')
      .addOption(stallTimeoutOption()),
  )
    .hook('preAction', onlyWith('--as', '--topic'))
    .addHelpText(
      'after',
      examples(
        'fleetmq backup restore',
        'fleetmq backup restore --topic orders --dry-run',
        'fleetmq backup restore --topic orders --as orders-before --at -2h -c retention.ms=-1',
      ),
    )
    .action(restore((m) => m.restore));
}
