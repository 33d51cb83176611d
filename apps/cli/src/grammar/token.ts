/** The options and help of `fleetmq token`. */
import type { Command } from 'commander';
import { parseDelay } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, examples, lazyActions } from './options.ts';
import { permissionOptions } from './permissions.ts';

export function addToken(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/token.ts'));
  const token = program.command('token').summary('create and revoke short-lived, limited tokens');
  permissionOptions(clusterCommand(token, 'create', 'print a token that has only some of your permissions'))
    .option('--lifetime <duration>', 'how long the token is valid (default: 15m)', checked(parseDelay))
    .description('See [Tokens for browsers](docs/using/authentication.md#tokens-for-browsers).')
    .addHelpText(
      'after',
      examples(
        'fleetmq token create --producer --topic orders --lifetime 1h',
        "fleetmq token create --consumer --topic 'chat.*' -o json",
      ),
    )
    .action(action((m) => m.createToken));
  clusterCommand(token, 'revoke <file>', 'revoke the token in a file, or on stdin if the file is -')
    .addHelpText('after', examples('fleetmq token revoke orders.token'))
    .action(action((m) => m.revokeToken));
  clusterCommand(token, 'revoke-subject <subject>', 'revoke the tokens that your user has created for an end user')
    .addHelpText('after', examples('fleetmq token revoke-subject ann --user chat-backend'))
    .action(action((m) => m.revokeSubject));
}
