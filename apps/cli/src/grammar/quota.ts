/** The options and help of `fleetmq quota`. */
import type { Command } from 'commander';
import { parseQuotaRate, parseQuotaTime } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, destructive, examples, lazyActions } from './options.ts';

export function addQuota(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/quota.ts'));
  const quota = program.command('quota').summary('limit the throughput of users and clients');
  withSubject(clusterCommand(quota, 'set [user]', 'set some limits of a quota, and keep the others'))
    .option('--produce <rate>', 'bytes produced per second, such as 10MiB/s, or none', checked(parseQuotaRate))
    .option('--consume <rate>', 'bytes consumed per second, or none', checked(parseQuotaRate))
    .option('--request-time <duration>', 'request time per second, such as 200ms, or none', checked(parseQuotaTime))
    .option('--dry-run', 'show the resulting quota without setting it')
    .description('The value `none` removes a limit. Give --default in place of a user for the default quota.')
    .addHelpText(
      'after',
      examples(
        'fleetmq quota set --default --produce 10MiB/s --consume 50MiB/s',
        'fleetmq quota set shop --client-id importer --produce 1MiB/s',
      ),
    )
    .action(action((m) => m.setQuota));
  clusterCommand(quota, 'list', 'list quotas')
    .addHelpText('after', examples('fleetmq quota list'))
    .action(action((m) => m.listQuotas));
  destructive(withSubject(clusterCommand(quota, 'delete [user]', 'delete a quota')))
    .addHelpText('after', examples('fleetmq quota delete shop --client-id importer'))
    .action(action((m) => m.deleteQuota));
}

function withSubject(command: Command): Command {
  return command
    .option('--default', 'the quota of every user who has none of their own')
    .option('--client-id <id>', 'only for clients with this id');
}
