/** The options and help of `fleetmq txn`. */
import type { Command } from 'commander';
import type { Terminal } from '../terminal.ts';
import { clusterCommand, destructive, examples, lazyActions } from './options.ts';

export function addTransactions(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/txn.ts'));
  const txn = program.command('txn').summary('inspect and abort transactions');
  clusterCommand(txn, 'list', 'list transactional ids and their states')
    .option('--open', 'only ids with a transaction that is open, committing or aborting')
    .option('--prefix <text>', 'only ids that start with this')
    .addHelpText('after', examples('fleetmq txn list --open'))
    .action(action((m) => m.listTransactions));
  clusterCommand(txn, 'describe <id>', 'show the partitions and groups that a transaction has written to')
    .addHelpText('after', examples('fleetmq txn describe billing-1'))
    .action(action((m) => m.describeTransaction));
  destructive(clusterCommand(txn, 'abort <id>', "abort an open transaction on its producer's behalf"))
    .addHelpText('after', examples('fleetmq txn abort billing-1'))
    .action(action((m) => m.abortTransaction));
}
