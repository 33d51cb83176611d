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

const backupHelp = `
All commands but \`status\` need ALTER on the cluster. See [Backup](docs/operating/backup.md).

In table output, a range of offsets ends with the last offset that it includes, whereas \`endOffset\` in JSON is the
offset after that. Times in JSON are Unix milliseconds.`;

const statusHelp = `
The command shows the backup's time and lag, and unfinished restores. It exits with 1 if backup is failing, behind,
or off with no restore running, or if an empty cluster has not restored the backup in its store. The backup is
behind if its lag exceeds both 60 s and six times \`backup.interval-ms\`.`;

const resumeHelp = `
The command asks for confirmation, and [accepts the cluster's data](docs/operating/backup.md#if-the-backup-stops) as
the backup's newest state. --reclaim also resumes deleting
[after a clone](docs/operating/runbooks.md#a-clone-has-used-the-store).`;

const restoreHelp = `
The command shows a plan, and asks for confirmation. Without --topic, it restores everything into a cluster that has
no topics. To cancel a restore, or to change its time or settings, delete its topics.

--at takes a [time](docs/reference/cli.md#positions-and-times) whose \`@\` is optional.`;

export function addBackup(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/backup.ts'));
  const restore = lazyActions(terminal, () => import('../commands/restore.ts'));
  const backup = program
    .command('backup')
    .summary('check the continuous backup, and restore from it')
    .description(backupHelp);
  const storeCommand = (name: string, description: string): Command =>
    clusterCommand(backup, name, description, {
      timeout: durationOption('--timeout', 'the deadline for each request that waits for the store', '30m'),
    });
  clusterCommand(backup, 'status', 'show how far behind the backup is, and exit with code 1 if it is not working')
    .description(statusHelp)
    .addHelpText('after', examples('fleetmq backup status'))
    .action(action((m) => m.showStatus));
  storeCommand('list', 'show the times and topics that can be restored, including deleted topics')
    .addHelpText('after', examples('fleetmq backup list'))
    .action(action((m) => m.listBackups));
  storeCommand('verify', 'read a whole backup, and exit with code 1 if anything is missing or corrupt')
    .option('--cluster <id>', clusterHelp)
    .description('The command lists what is missing or corrupt by partition and offsets.')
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
    .description(resumeHelp)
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
      .option(
        '--confirm-open',
        "restore a secured cluster's data into this open cluster, where every client can read it",
      )
      .option('--partial', 'skip and list whatever is missing or corrupt, and exit with 0')
      .addOption(stallTimeoutOption()),
  )
    .hook('preAction', onlyWith('--as', '--topic'))
    .description(restoreHelp)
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
