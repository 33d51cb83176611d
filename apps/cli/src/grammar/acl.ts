/** The options and help of `fleetmq acl`. */
import type { Command } from 'commander';
import { collectNames } from '../arguments/parse.ts';
import { parsePrincipal } from '../arguments/permissions.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, destructive, examples, lazyActions, lockoutOption, repeatable } from './options.ts';
import { permissionOptions } from './permissions.ts';

const aclHelp = `
A rule has a principal, resources, and either operations or the shortcuts --producer and --consumer. A client
certificate's principal is \`CN=NAME\` or its [whole subject](docs/reference/permissions.md#certificate-subjects).
--partition limits \`read\` and \`write\` on the topics to
[those partitions](docs/reference/permissions.md#partitions). The operations \`describe_configs\`, \`alter_configs\`
and \`idempotent_write\` are [Kafka's](docs/reference/permissions.md#operations-from-kafka).`;

const revokeHelp = `
The command deletes the rules that \`acl list\` shows for the same options, and exits with 1 if there are none. With
--partition, it removes only those partitions from the rules.`;

const listHelp = `
Names are compared as written, so \`orders\` does not select a rule for \`ord*\`. --partition selects the rules that
name any of its partitions.`;

export function addAcl(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/acl.ts'));
  const acl = program.command('acl').summary('grant, deny, revoke and check permissions').description(aclHelp);
  // A single principal, so that an unquoted * that the shell expands is an error instead of a grant to file names.
  const command = (name: string, description: string, principal = '<principal>'): Command =>
    permissionOptions(clusterCommand(acl, name, description)).argument(
      principal,
      "a user's name, CN=NAME or the whole subject of a certificate, Group:NAME for an OIDC group, or '*' for every user",
      checked(parsePrincipal),
    );
  const hostOption = ['--host <list>', 'only for these client IP addresses', repeatable(collectNames)] as const;

  command('grant', 'allow operations on resources')
    .option(...hostOption)
    .option('--dry-run', 'show the rules without creating them')
    .addHelpText(
      'after',
      examples(
        'fleetmq acl grant shop --producer --topic orders',
        'fleetmq acl grant berlin --producer --topic orders --partition 0-3',
        "fleetmq acl grant billing --consumer --topic 'orders*' --group billing",
        'fleetmq acl grant Group:operators --operation describe,alter --cluster',
      ),
    )
    .action(action((m) => m.grant));
  destructive(command('deny', 'forbid operations, whatever other rules allow'))
    .option(...hostOption)
    .option(...lockoutOption)
    .addHelpText('after', examples("fleetmq acl deny Group:interns --operation all --topic 'payroll*'"))
    .action(action((m) => m.deny));
  destructive(command('revoke', "delete a principal's allow rules that match every given option"))
    .option(...hostOption)
    .option('--deny', 'delete deny rules instead')
    .option(...lockoutOption)
    .description(revokeHelp)
    .addHelpText(
      'after',
      examples('fleetmq acl revoke shop --producer --topic orders', 'fleetmq acl revoke shop --dry-run'),
    )
    .action(action((m) => m.revoke));
  command('list', 'list the rules that match every given option', '[principal]')
    .option(...hostOption)
    .description(listHelp)
    .addHelpText('after', examples('fleetmq acl list', 'fleetmq acl list shop --topic orders'))
    .action(action((m) => m.list));
  command('check', 'show whether a principal is allowed, and which rule decides; exits with 1 if any access is denied')
    .option('--host <address>', "the client's IP address (default: one that no rule names)")
    .option('--member-of <group>', "one of the principal's OIDC groups (repeatable)", repeatable(collectGroup))
    .addHelpText(
      'after',
      examples(
        'fleetmq acl check shop --operation write --topic orders',
        'fleetmq acl check billing --consumer --topic orders --group billing',
      ),
    )
    .action(action((m) => m.check));
}

function collectGroup(text: string, groups: readonly string[] = []): string[] {
  return [...groups, text.startsWith('Group:') ? text : `Group:${text}`];
}
