/** The options and help of `fleetmq import`. */
import { type Command, Option } from 'commander';
import { collectNames, parseDelay, parsePositive } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, durationOption, examples, lazyActions, onlyWith, repeatable } from './options.ts';

const steps = `
The topics stay closed until the copy has been verified. Run the same command again to resume it. To finish --follow,
stop the applications, and run the command with --quiet-for instead, from any machine. Pressing Enter finishes without
that wait. A run after the finish names the records that have reached Kafka since.
`;

export function addImport(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/import.ts'));
  const names = repeatable(collectNames);
  const parent = program.command('import').description('copy topics and groups from another system');
  clusterCommand(parent, 'kafka', 'copy topics, settings and groups from Kafka, at the same offsets')
    .option('--bootstrap-server <host:port>', "one or more of Kafka's brokers", names)
    .option('--command-config <file>', "Kafka's client.properties, for TLS and SASL")
    .option('-t, --topic <names>', 'only these topics, in which * matches any text (default: all)', names)
    .option('--exclude-topic <names>', 'leave out these topics', names)
    .option('-g, --group <names>', 'only these groups (default: all with offsets in the topics)', names)
    .option('-r, --replication-factor <count>', 'replicas per partition (default: as in Kafka)', checked(parsePositive))
    .addOption(new Option('--follow', 'keep copying new records until you finish the import').conflicts('dryRun'))
    .addOption(durationOption('--settle', 'how long Kafka must be unchanged before the topics open', '3s'))
    .addOption(
      new Option('--quiet-for <duration>', 'finish once Kafka has had no group members or writes for this long')
        .argParser(checked(parseDelay))
        .conflicts('abandon'),
    )
    .addOption(
      new Option('--append-late', 'copy what Kafka has received since the import finished, to new offsets').conflicts([
        'follow',
        'abandon',
      ]),
    )
    .option('--skip-unstorable', 'leave a gap for each record that cannot be stored, instead of stopping')
    .option('--dry-run', 'show what would be copied and what would differ, and change nothing')
    .addOption(
      new Option('--print-acls', "only print all of Kafka's ACLs as fleetmq acl commands, for review").conflicts([
        'follow',
        'abandon',
        'quietFor',
        'appendLate',
      ]),
    )
    .addOption(new Option('--abandon', 'delete the closed topics of unfinished imports').conflicts('follow'))
    .option('--yes', 'do not ask before abandoning')
    .hook('preAction', onlyWith('--yes', '--abandon'))
    .addHelpText(
      'after',
      steps +
        examples(
          'fleetmq import kafka --bootstrap-server kafka:9092 --dry-run',
          'fleetmq import kafka --bootstrap-server kafka:9093 --command-config client.properties --topic orders --follow',
          'fleetmq import kafka --bootstrap-server kafka:9092 --quiet-for 2min',
          'fleetmq import kafka --abandon',
        ),
    )
    .action(action((m) => m.importKafka));
}
