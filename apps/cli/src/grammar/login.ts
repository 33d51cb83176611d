/** The options and help of `fleetmq login`, `logout` and `whoami`. */
import type { Command } from 'commander';
import type { Terminal } from '../terminal.ts';
import { clusterCommand, examples, lazyActions } from './options.ts';

export function addLogin(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/login.ts'));
  clusterCommand(program, 'login', 'log in to a cluster, and make it the current context')
    .description(`The command creates or updates a [context](docs/reference/cli.md#logins-and-contexts), and stores a session
      token in it. Without options, it renews the current context's session. A new context without --context is
      named after its address.`)
    .addHelpText(
      'after',
      examples(
        'fleetmq login --context prod --url https://mq.example.com:7600 --tls-ca ca.crt --user alice',
        'fleetmq login',
        'fleetmq login --context ci --url https://mq.example.com:7600 --token-file -',
      ),
    )
    .action(action((m) => m.login));
  clusterCommand(program, 'logout', "revoke the context's session and delete its token")
    .addHelpText('after', examples('fleetmq logout', 'fleetmq logout --context prod'))
    .action(action((m) => m.logout));
  clusterCommand(
    program,
    'whoami',
    'show your principal, groups, login method and expiry, and the cluster and context in use',
  )
    .addHelpText(
      'after',
      examples('fleetmq whoami', 'fleetmq whoami --tls-cert client-shop.crt --tls-key client-shop.key'),
    )
    .action(action((m) => m.whoami));
}
