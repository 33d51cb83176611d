/**
 * The spellings that people bring from Kafka's scripts, kcat and rpk. A spelling is accepted only if it means the same here.
 * Otherwise its row has advice that names our equivalent. A command's own options and subcommands always take precedence.
 */
import { startOf } from './offsets.ts';

/** The error shows it after "try:". */
export interface Advice {
  readonly advice: string;
}

export interface CommandHabit {
  /** The command in which the word appears. It is empty for `fleetmq` itself. */
  readonly under: string;
  /** A word that begins with a dash selects the command from anywhere in the line, as in `kafka-topics --topic t --create`. */
  readonly words: readonly string[];
  /** Our command, from the root. */
  readonly means: string | Advice;
  readonly startsAtEarliest?: true;
}

export const commandHabits: readonly CommandHabit[] = [
  { under: '', words: ['version'], means: '--version' },
  { under: '', words: ['status', 'health'], means: 'cluster health' },
  { under: '', words: ['start'], means: 'server' },
  { under: '', words: ['topics'], means: 'topic' },
  { under: '', words: ['groups', 'consumer-groups'], means: 'group' },
  { under: '', words: ['queues'], means: 'queue' },
  { under: '', words: ['-C'], means: { advice: 'fleetmq consume TOPIC --from earliest' } },
  { under: '', words: ['-G'], means: { advice: 'fleetmq consume TOPIC --group GROUP' } },
  { under: '', words: ['-P'], means: { advice: 'fleetmq produce TOPIC' } },
  { under: '', words: ['-L'], means: { advice: 'fleetmq topic list, or fleetmq cluster describe' } },
  { under: '', words: ['-Q'], means: { advice: 'fleetmq topic describe TOPIC' } },
  {
    under: '',
    words: ['--url', '--brokers', '--bootstrap-server', '-b', '-X'],
    means: { advice: 'put the options after the command, as in fleetmq topic list --url HOST:PORT' },
  },
  { under: 'server', words: ['start'], means: 'server' },
  { under: 'cluster', words: ['info', 'metadata', 'status'], means: 'cluster describe' },
  { under: 'topic', words: ['produce'], means: 'produce' },
  { under: 'topic', words: ['consume'], means: 'consume', startsAtEarliest: true },
  { under: 'topic', words: ['ls', '--list'], means: 'topic list' },
  { under: 'topic', words: ['info', '--describe'], means: 'topic describe' },
  { under: 'topic', words: ['--create'], means: 'topic create' },
  { under: 'topic', words: ['alter-config', '--alter'], means: 'topic alter' },
  { under: 'topic', words: ['--delete'], means: 'topic delete' },
  { under: 'topic', words: ['add-partitions'], means: { advice: 'fleetmq topic grow TOPIC TOTAL' } },
  {
    under: 'topic',
    words: ['trim', 'trim-prefix'],
    means: { advice: 'fleetmq topic delete-records TOPIC --before OFFSET' },
  },
  { under: 'queue', words: ['ls'], means: 'queue list' },
  { under: 'group', words: ['ls', '--list'], means: 'group list' },
  { under: 'group', words: ['--describe'], means: 'group describe' },
  { under: 'group', words: ['--delete'], means: 'group delete' },
  { under: 'group', words: ['--delete-offsets'], means: 'group delete-offsets' },
  // Kafka only previews a reset unless it gets --execute, so accepting these could move offsets by surprise.
  {
    under: 'group',
    words: ['--reset-offsets'],
    means: { advice: 'fleetmq group seek GROUP --to earliest --dry-run, and then the same without --dry-run' },
  },
];

export type OptionMeaning =
  /** Our option, which gets the value that follows. */
  | { readonly option: string; readonly convert?: (value: string) => string }
  /** Our words for a flag that has no value. */
  | { readonly words: readonly string[]; readonly startsAtEarliest?: true }
  /** The name of our positional argument, which gets the value that follows. */
  | { readonly argument: string }
  | Advice;

export interface OptionHabit {
  /** By default, the row applies to every command that has its option or argument, and advice to all that connect to a cluster. */
  readonly on?: readonly string[];
  readonly flags: readonly string[];
  readonly means: OptionMeaning;
}

/** The first row that applies is used. */
export const optionHabits: readonly OptionHabit[] = [
  { on: ['consume'], flags: ['--from-beginning'], means: { words: ['--from', 'earliest'] } },
  { on: ['consume'], flags: ['--offset'], means: { option: '--from', convert: startOf } },
  { on: ['consume'], flags: ['-e'], means: { words: ['--until', 'end'] } },
  { on: ['consume'], flags: ['-c', '--max-messages', '--num'], means: { option: '--count' } },
  { on: ['consume'], flags: ['-G'], means: { option: '--group' } },
  { on: ['consume'], flags: ['--partitions'], means: { option: '--partition' } },
  { on: ['consume'], flags: ['-C'], means: { words: [], startsAtEarliest: true } },
  { on: ['consume'], flags: ['-J'], means: { advice: '--output ndjson, whose fields differ from those of kcat' } },
  {
    on: ['consume'],
    flags: ['--property', '--formatter-property', '--formatter', '-K', '-D', '-O'],
    means: { advice: "--format '%k\\t%s\\n' prints keys and values; --help lists the other fields" },
  },
  {
    on: ['consume'],
    flags: ['--timeout-ms'],
    means: { advice: '--until end stops after the records that exist now' },
  },
  {
    on: ['consume'],
    flags: ['--include', '--whitelist', '--regex', '-r'],
    means: { advice: "fleetmq consume '/PATTERN/' --group GROUP" },
  },
  {
    on: ['consume'],
    flags: ['--isolation-level', '--read-committed'],
    means: { advice: 'leave it out to read only committed records, or use fleetmq query TOPIC --uncommitted' },
  },
  { on: ['produce'], flags: ['-P'], means: { words: [] } },
  { on: ['produce'], flags: ['-Z', '--tombstone'], means: { words: ['--tombstones'] } },
  { on: ['produce'], flags: ['-l'], means: { advice: '--file PATH' } },
  { on: ['produce'], flags: ['--compression-codec'], means: { option: '--compression' } },
  {
    on: ['produce'],
    flags: ['--request-required-acks'],
    means: { advice: '--acks all, --acks leader or --acks none' },
  },
  {
    on: ['produce'],
    flags: ['--property', '--reader-property', '--format'],
    means: { advice: '--key-separator : splits each line into a key and a value, and --ndjson reads JSON records' },
  },
  { on: ['topic create'], flags: ['--replicas'], means: { option: '--replication-factor' } },
  { on: ['topic create'], flags: ['--topic-config'], means: { option: '--config' } },
  { on: ['topic alter'], flags: ['--set'], means: { option: '--config' } },
  { on: ['topic alter'], flags: ['--delete', '--delete-config'], means: { option: '--remove' } },
  { on: ['topic alter'], flags: ['--add-config'], means: { advice: '--config NAME=VALUE, once for each setting' } },
  { on: ['topic alter', 'topic grow'], flags: ['--partitions'], means: { advice: 'fleetmq topic grow TOPIC TOTAL' } },
  { on: ['topic list'], flags: ['--exclude-internal'], means: { words: [] } },
  { on: ['topic list'], flags: ['-i'], means: { words: ['--internal'] } },
  { on: ['topic list'], flags: ['--topic', '-t'], means: { advice: '--prefix TEXT, or fleetmq topic describe TOPIC' } },
  {
    on: ['topic describe'],
    flags: ['--under-replicated-partitions', '--unavailable-partitions', '--under-min-isr-partitions'],
    means: { advice: 'fleetmq cluster health' },
  },
  {
    on: ['topic describe'],
    flags: ['-p', '--print-partitions', '-a', '--print-all'],
    means: { advice: 'leave it out, because the partitions and settings are always shown' },
  },
  {
    on: ['queue retry', 'queue discard'],
    flags: ['--all', '--failed'],
    means: { advice: '--dead selects every dead job' },
  },
  { on: ['acl grant'], flags: ['--token'], means: { advice: '--resource token:NAME' } },
  { on: ['group describe'], flags: ['--all-groups'], means: { advice: "fleetmq group list shows every group's lag" } },
  { on: ['group seek'], flags: ['--topics'], means: { option: '--topic' } },
  {
    on: ['group seek'],
    flags: ['--to-earliest', '--to-latest', '--to-offset', '--to-datetime', '--by-duration', '--execute'],
    means: { advice: '--to with earliest, latest, an offset or @TIME, which takes effect unless you add --dry-run' },
  },
  {
    on: ['import kafka'],
    flags: ['-b', '--broker-list', '--bootstrap-servers'],
    means: { advice: '--bootstrap-server for Kafka, and --url for FleetMQ' },
  },
  { flags: ['--bootstrap-server', '--bootstrap-servers', '--broker-list', '-b'], means: { option: '--url' } },
  { flags: ['--topic', '-t'], means: { argument: 'topic' } },
  { flags: ['--group', '-g'], means: { argument: 'group' } },
  { flags: ['--format'], means: { option: '--output' } },
  { flags: ['--zookeeper'], means: { advice: '--url HOST:PORT, with the address of a gateway' } },
  {
    flags: ['-X', '-F', '--command-config', '--consumer.config', '--producer.config', '--command-property'],
    means: { advice: '--url, --tls-ca, --user and --password-file say how to connect; --help lists the other options' },
  },
];
