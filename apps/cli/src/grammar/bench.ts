/** The options and help of `fleetmq bench`. */
import { parseBytes, parseDuration } from '@fleetmq/shared';
import { type Command, Option } from 'commander';
import { collectNames, collectSetting, parseAcks, parsePositive } from '../arguments/parse.ts';
import { UsageError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, durationOption, examples, lazyActions, onlyWith, repeatable } from './options.ts';

const phases = ['produce', 'consume', 'latency'];

const benchHelp = `
The command uses one client, and loads the cluster as heavily as it can, so other clients will notice. It runs three
phases:

- \`produce\` writes as fast as the cluster acknowledges. In bulk, the latency is mostly time in the producer's 8
  MiB buffer, and only every 16th record is timed if no value exceeds 4 KiB.
- \`consume\` reads those records back. Its time includes opening the streams.
- \`latency\` writes at a fixed --rate. Its row \`acknowledgment\` is the time until a record is acknowledged, and
  \`end-to-end\` the time until a consumer receives it. A warm-up of up to 1 s is not counted. If the command sends
  a record more than 2 ms late, the rest of that delay counts as latency, so a stall is not hidden (coordinated
  omission).

Values are random, so to measure compression, give a --file, whose first 4 MiB or 100,000 lines are used in
rotation. Byte counts are those before compression.

By default the records go to a new topic named \`fleetmq-bench-\` plus a random suffix, which needs a gateway and
the \`create\`, \`write\`, \`read\` and \`delete\` permissions on \`'fleetmq-bench-*'\`. The command deletes that
topic when it ends. If the process is killed, the topic stays, and its records expire after an hour.`;

export function addBench(program: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/bench.ts'));
  clusterCommand(program, 'bench', "measure a cluster's throughput and latency from this machine")
    .option('--only <phases>', 'run only these phases, separated by commas (see above)', repeatable(collectPhases))
    .addOption(durationOption('-d, --duration', 'the longest time that a phase runs', '5s'))
    .option(
      '-n, --records <count>',
      'the most records in a phase (default: as many as fill 1GiB)',
      checked(parsePositive),
    )
    .option('--rate <count>', 'records per second in the latency phase (default: 500)', checked(parsePositive))
    .option(
      '--callers <count>',
      'produce with this many callers that each await every record, instead of in bulk',
      checked(atMost(100_000, '100,000', parsePositive)),
    )
    .addOption(new Option('--json', 'the same as --output json').implies({ output: 'json' }))
    .optionsGroup('Record options:')
    .option(
      '-s, --size <bytes>',
      'the size of each random value (default: 1KiB)',
      checked(atMost(3 << 20, '3MiB', parseBytes)),
    )
    .addOption(new Option('-f, --file <path>', 'use the lines of this file as values, in rotation').conflicts('size'))
    .option('--keys <count>', 'rotate through this many keys (default: no keys)', checked(parsePositive))
    .option('-a, --acks <level>', 'all, majority, leader, none or a replica count (default: all)', checked(parseAcks))
    .addOption(new Option('-z, --compression <codec>', 'compress batches').choices(['none', 'lz4', 'zstd', 'snappy']))
    .option(
      '--linger <duration>',
      'how long a record waits for others to join its batch (default: adaptive)',
      checked(atMost(60_000, '1m', parseDuration)),
    )
    .optionsGroup('Topic options:')
    .option('-p, --partitions <count>', 'the number of partitions (default: 1)', checked(parsePositive))
    .option('-r, --replication-factor <count>', 'replicas per partition (default: up to 3)', checked(parsePositive))
    .option('-c, --config <name=value>', 'a topic setting (repeatable)', repeatable(collectSetting))
    .addOption(
      new Option('-t, --topic <topic>', 'use this existing topic, and leave the records in it').conflicts([
        'partitions',
        'replicationFactor',
        'config',
      ]),
    )
    .option('--yes', 'do not ask before writing to an existing topic')
    .option('--dry-run', 'show what would be written to an existing topic, and write nothing')
    .hook('preAction', onlyWith('--yes', '--topic'))
    .hook('preAction', onlyWith('--dry-run', '--topic'))
    .description(benchHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq bench',
        'fleetmq bench -p 12 --keys 10000 -s 100 -d 30s --json',
        'fleetmq bench --only latency --rate 5000',
        'fleetmq bench --only produce -f events.ndjson -z zstd',
        'fleetmq bench --only consume --topic orders',
      ),
    )
    .action(action((m) => m.bench));
}

function collectPhases(text: string, before?: string[]): string[] {
  const names = collectNames(text, before);
  const unknown = names.find((name) => !phases.includes(name));
  if (unknown === undefined) return names;
  throw new UsageError(`invalid phase "${unknown}": expected produce, consume or latency`);
}

function atMost(max: number, maxText: string, parse: (text: string) => number): (text: string) => number {
  return (text) => {
    const value = parse(text);
    if (value <= max) return value;
    throw new UsageError(`invalid value "${text}": it must be at most ${maxText}`);
  };
}
