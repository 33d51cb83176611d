/** The options and help of `fleetmq user`. */
import { type Command, Option } from 'commander';
import { parseDelay, parsePositive } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, destructive, examples, lazyActions, lockoutOption } from './options.ts';

export function addUser(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/user.ts'));
  const user = program
    .command('user')
    .summary('manage the users who log in with a password')
    .description('See [Security](docs/operating/security.md).');
  withNewPassword(clusterCommand(user, 'create <name>', 'create a user, who has no permissions at first'))
    .addHelpText('after', examples('fleetmq user create alice', 'fleetmq user create shop --generate-password'))
    .action(action((m) => m.createUser));
  withNewPassword(clusterCommand(user, 'set-password <user>', "change a user's password, which ends their sessions"))
    .alias('update')
    .option(
      '--keep-previous <duration>',
      'accept the previous password and its sessions for this long',
      checked(parseDelay),
    )
    .description('Use --keep-previous to [rotate a password](docs/using/authentication.md#rotating-a-password).')
    .addHelpText(
      'after',
      examples(
        'fleetmq user set-password shop --new-password-file shop.password',
        'fleetmq user set-password shop --generate-password --keep-previous 1h',
      ),
    )
    .action(action((m) => m.setPassword));
  clusterCommand(user, 'revoke-previous-password <user>', 'end the password that --keep-previous has kept')
    .addHelpText('after', examples('fleetmq user revoke-previous-password shop'))
    .action(action((m) => m.revokePreviousPassword));
  clusterCommand(user, 'list', 'list users')
    .addHelpText('after', examples('fleetmq user list'))
    .action(action((m) => m.listUsers));
  destructive(clusterCommand(user, 'delete <user>', 'delete a user and end their sessions'))
    .option(...lockoutOption)
    .description("The user's ACLs and quotas remain, and a new user with that name inherits them.")
    .addHelpText('after', examples('fleetmq user delete alice'))
    .action(action((m) => m.deleteUser));
}

function withNewPassword(command: Command): Command {
  const generate = new Option('--generate-password', 'choose a random password and print it');
  return command
    .option(
      '--new-password-file <file>',
      'read the new password from this file (default: $FLEETMQ_NEW_PASSWORD, or a prompt)',
    )
    .addOption(generate.conflicts('newPasswordFile'))
    .option(
      '--iterations <count>',
      'the rounds of hashing in each login, from 4096 (default: 600000)',
      checked(parsePositive),
    );
}
