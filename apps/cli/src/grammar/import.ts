/** The options and help of `fleetmq import`. */
import { type Command, Option } from 'commander';
import { collectNames, parseDelay, parsePositive } from '../arguments/parse.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, durationOption, examples, lazyActions, onlyWith, repeatable } from './options.ts';

const importHelp = `
The topics stay closed until the copy has been verified. Run the same command again to resume it. Besides the usual
cases, it exits with code 3 if Kafka is unavailable, and with 4 if Kafka refuses a login or a permission. See
[Moving a cluster](docs/using/coming-from-kafka.md#moving-a-cluster).

Names can be lists, in which \`*\` matches any text. The default is all groups, and all topics that do not start
with \`__\`. A pattern that is more specific than \`*\` or \`_*\` also selects those, except for the brokers' own.

--follow outlasts any outage, whereas other runs stop after four times --timeout. To finish it, stop the
applications, and run the command with --quiet-for instead, from any machine. That option waits without a time limit
until the selected topics and groups have been idle for so long, and then finishes, even with --follow. Pressing
Enter, or running the command without either option, finishes without that wait. --settle does not wait for the
members of groups to leave.

A run after the finish names the
[records that have reached Kafka since](docs/using/coming-from-kafka.md#late-records). --append-late appends each of
them once, or with --dry-run only counts them. Its JSON has \`lateRecords\`, \`partitions\` and \`warnings\`, and it
exits with 1 if an open transaction holds records back.

--print-acls does not contact FleetMQ. It prints
[a script to review](docs/using/coming-from-kafka.md#users-and-acls).`;

export function addImport(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/import.ts'));
  const names = repeatable(collectNames);
  const parent = program.command('import').summary('copy topics and groups from another system');
  clusterCommand(parent, 'kafka', 'copy topics, settings and groups from Kafka, at the same offsets')
    .option('--bootstrap-server <host:port>', "one or more of Kafka's brokers", names)
    .option('--command-config <file>', "Kafka's client.properties, for TLS and SASL")
    .option('-t, --topic <names>', 'only these topics, in which * matches any text (default: all)', names)
    .option('--exclude-topic <names>', 'leave out these topics', names)
    .option('-g, --group <names>', 'only these groups (default: all with offsets in the topics)', names)
    .option(
      '-r, --replication-factor <count>',
      'replicas per partition (default: as in Kafka, or the number of brokers if that is lower)',
      checked(parsePositive),
    )
    .addOption(new Option('--follow', 'keep copying new records until you finish the import').conflicts('dryRun'))
    .addOption(
      durationOption('--settle', "how long Kafka's logs and groups must be unchanged before the topics open", '3s'),
    )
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
    .option(
      '--skip-unstorable',
      'leave a gap for each record that cannot be stored, and name it on stderr, instead of stopping',
    )
    .option('--dry-run', 'only list sizes, groups, ACLs and differences; exits with 1 if the import would be refused')
    .addOption(
      new Option('--print-acls', "only print all of Kafka's ACLs as fleetmq acl commands, for review").conflicts([
        'follow',
        'abandon',
        'quietFor',
        'appendLate',
      ]),
    )
    .addOption(
      new Option('--abandon', 'delete the selected topics that an unfinished import keeps closed').conflicts('follow'),
    )
    .option('--yes', 'do not ask before abandoning')
    .hook('preAction', onlyWith('--yes', '--abandon'))
    .description(importHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq import kafka --bootstrap-server kafka:9092 --dry-run',
        'fleetmq import kafka --bootstrap-server kafka:9093 --command-config client.properties --topic orders --follow',
        'fleetmq import kafka --bootstrap-server kafka:9092 --quiet-for 2min',
        'fleetmq import kafka --abandon',
      ),
    )
    .action(action((m) => m.importKafka));
}
