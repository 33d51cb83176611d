/** The options and help of `fleetmq context`. */
import type { Command } from 'commander';
import { collectNames } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { connectionOptions, destructive, examples, lazyActions, localCommand, repeatable } from './options.ts';

export function addContext(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/context.ts'));
  const context = program
    .command('context')
    .summary('save and switch between clusters and credentials')
    .description(
      'These commands do not contact the cluster. See [Contexts](docs/reference/cli.md#logins-and-contexts).',
    );
  localCommand(context, 'list', 'list contexts, and mark the current one')
    .addHelpText('after', examples('fleetmq context list'))
    .action(action((m) => m.listContexts));
  localCommand(context, 'use <context>', 'make a context the current one')
    .addHelpText('after', examples('fleetmq context use prod'))
    .action(action((m) => m.useContext));
  const set = localCommand(context, 'set <context>', 'create a context, or change some of its settings');
  for (const option of connectionOptions({ showVariables: false })) set.addOption(option);
  set
    .option('--remove <setting>', 'remove a setting, such as tls-ca (repeatable)', repeatable(collectNames))
    .description('A context stores the paths of files, not their contents.')
    .addHelpText(
      'after',
      examples(
        'fleetmq context set prod --url https://mq.example.com:7600 --tls-ca ca.crt',
        'fleetmq context set prod --user backup --password-file /run/secrets/fleetmq',
        'fleetmq context set prod --remove password-file',
      ),
    )
    .action(action((m) => m.setContext));
  destructive(localCommand(context, 'delete <context>', 'delete a context and its stored token'))
    .addHelpText('after', examples('fleetmq context delete staging'))
    .action(action((m) => m.deleteContext));
}
