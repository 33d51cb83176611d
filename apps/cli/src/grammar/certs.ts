/** The options and help of `fleetmq certs`. */
import { parseDuration } from '@fleetmq/shared';
import { Argument, type Command, Option } from 'commander';
import { collectNames, parseNodeId } from '../arguments/parse.ts';
import { UsageError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';
import { checked, examples, lazyActions, repeatable } from './options.ts';

export function addCerts(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/certs.ts'));
  const certs = program
    .command('certs')
    .summary('create a CA, issue certificates and check their expiry')
    .description('These commands need no cluster. Keys have mode 0600, and a certificate never outlives its CA.');
  localCommand(certs, 'ca', "create the cluster's certificate authority as ca.crt and ca.key")
    .option('--name <text>', "the CA's common name", 'FleetMQ CA')
    .addOption(validForOption('3650d'))
    .description('The command never replaces a CA.')
    .addHelpText('after', examples('fleetmq certs ca', 'fleetmq certs ca --dir new-certs --name orders-ca-2'))
    .action(action((m) => m.createCa));
  issuing(localCommand(certs, 'node', "issue a node's certificate as ROLE-ID.crt and ROLE-ID.key"))
    .addArgument(new Argument('<role>', "the node's role").choices(['controller', 'broker', 'gateway']))
    .argument(
      '[id]',
      "the node's node.id; without it, any node of the role can use the certificate",
      checked(parseNodeId),
    )
    .requiredOption(
      '--host <list>',
      'the DNS names and IP addresses that others connect to (repeatable)',
      repeatable(collectNames),
    )
    .description('See [Node certificates](docs/operating/tls.md#node-certificates).')
    .addHelpText(
      'after',
      examples(
        'fleetmq certs node broker 1 --host 10.0.0.1',
        'fleetmq certs node gateway --host mq.example.com,10.0.0.1',
      ),
    )
    .action(action((m) => m.issueNode));
  issuing(
    localCommand(certs, 'client <name>', 'issue client-NAME.crt and client-NAME.key, which log in as User:CN=NAME'),
  )
    .addHelpText('after', examples('fleetmq certs client billing --valid-for 90d'))
    .action(action((m) => m.issueClient));
  localCommand(certs, 'show [files...]', 'show the identities, hosts and expiry dates of certificates')
    .option('--expires-within <duration>', 'exit with 1 if any certificate expires this soon', checked(parseDuration))
    .addHelpText('after', examples('fleetmq certs show', 'fleetmq certs show broker-1.crt --expires-within 30d'))
    .action(action((m) => m.showCertificates));
}

function localCommand(parent: Command, usage: string, summary: string): Command {
  return parent
    .command(usage)
    .summary(summary)
    .option('--dir <directory>', 'the directory of the CA and its certificates', 'certs')
    .addOption(
      new Option('-o, --output <format>', 'the output format').choices(['table', 'json', 'ndjson']).default('table'),
    );
}

function issuing(command: Command): Command {
  return command
    .addOption(validForOption('365d'))
    .option('--out <directory>', 'where to write the certificate and key (default: --dir)')
    .option('--force', 'replace existing files, to renew a certificate');
}

function validForOption(standard: string): Option {
  const parse = (text: string): number => {
    const ms = parseDuration(text);
    if (ms < 1_000) throw new UsageError('expected at least 1s, such as 90d');
    return ms;
  };
  return new Option('--valid-for <duration>', 'the lifetime')
    .argParser(checked(parse))
    .default(parse(standard), standard);
}
