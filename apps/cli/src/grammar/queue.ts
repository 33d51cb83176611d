/** The options and help of `fleetmq queue`. */
import { settingsWithOptions } from '@fleetmq/metadata/queue-options';
import { parseDuration } from '@fleetmq/shared';
import { type Command, Option } from 'commander';
import {
  collectJobs,
  collectPair,
  collectSetting,
  parseJob,
  parseJobDelay,
  parseJobId,
  parsePositive,
  parsePriority,
  parseScheduleInterval,
} from '../arguments/parse.ts';
import { defaultTextOf, parseSetting, placeholderOf } from '../arguments/queue-settings.ts';
import type { Terminal } from '../terminal.ts';
import { checked, clusterCommand, destructive, examples, lazyActions, repeatable } from './options.ts';

const skippedHelp = 'If the command has to skip a job that you named, it changes the others and exits with code 1.';

const statusHelp = `
The command counts jobs by state, and shows ages, rates and problems. A queue's state is \`active\`, \`paused\`,
\`on hold\`, \`rate limited\`, \`held up\` or \`unavailable\`. The number of completed jobs is a statistic, which
loses its last second in a restart or a failover.`;

const addHelp = `
The options correspond to the client's [options for a job](docs/using/queues.md#adding-jobs). With
--check-duplicate, the command allows the write 2 minutes, and reports a dropped job (\`isDuplicate\` in JSON) but
still exits with 0.

To add many jobs, use \`fleetmq produce QUEUE\`. Create the queue first, because \`produce --create\` creates a
plain topic.`;

export function addQueue(program: Command, terminal: Terminal): void {
  const queue = program
    .command('queue')
    .summary('create and inspect job queues, and manage their jobs')
    .description(`See [Queues](docs/using/queues.md). The flags of \`create\` and \`config\` correspond to the client's
      [options for a queue](docs/reference/queues.md#options).`);
  addQueueCommands(queue, terminal);
  addJobCommands(queue, terminal);
  addScheduleCommands(queue, terminal);
}

function addQueueCommands(queue: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/queue.ts'));
  withSettings(clusterCommand(queue, 'create <queue>', 'create a queue'), { showDefaults: true })
    .option('-p, --partitions <count>', 'the number of partitions (default: 1)', checked(parsePositive))
    .option('-r, --replication-factor <count>', 'replicas per partition (default: up to 3)', checked(parsePositive))
    .option('--if-not-exists', 'succeed without changing anything if the queue exists')
    .description("A queue's segments are 32 MiB by default.")
    .addHelpText('after', examples('fleetmq queue create emails --attempts 5 --backoff 10s'))
    .action(action((m) => m.createQueue));
  clusterCommand(queue, 'list', 'list queues and count their jobs')
    .description(statusHelp)
    .addHelpText('after', examples('fleetmq queue list -o json'))
    .action(action((m) => m.listQueues));
  clusterCommand(queue, 'describe <queue>', "show a queue's jobs by state, its workers and its settings")
    .description(statusHelp)
    .addHelpText('after', examples('fleetmq queue describe emails'))
    .action(action((m) => m.describeQueue));
  withSettings(clusterCommand(queue, 'config <queue>', "show or change a queue's settings"), { showDefaults: false })
    .addHelpText(
      'after',
      examples('fleetmq queue config emails', 'fleetmq queue config emails --rate-limit 10/s --keep-results 1h'),
    )
    .action(action((m) => m.configureQueue));
  clusterCommand(queue, 'pause <queue>', 'stop delivering jobs; running ones finish, and more can be added')
    .addHelpText('after', examples('fleetmq queue pause emails'))
    .action(action((m) => m.pauseQueue));
  clusterCommand(queue, 'resume <queue>', 'resume a paused queue')
    .addHelpText('after', examples('fleetmq queue resume emails'))
    .action(action((m) => m.resumeQueue));
  destructive(
    clusterCommand(
      queue,
      'drain <queue>',
      'permanently remove the waiting jobs of a queue; running and dead ones stay',
    ),
  )
    .option('--delayed', 'also remove the delayed jobs, including those in a backoff')
    .addHelpText('after', examples('fleetmq queue drain emails --delayed --dry-run'))
    .action(action((m) => m.drainQueue));
  destructive(clusterCommand(queue, 'purge <queue>', 'permanently remove all jobs of a queue, whatever their state'))
    .addHelpText('after', examples('fleetmq queue purge emails --dry-run'))
    .action(action((m) => m.purgeQueue));
  destructive(clusterCommand(queue, 'delete <queue>', 'delete a queue and its jobs, permanently unless backup is on'))
    .addHelpText('after', examples('fleetmq queue delete emails'))
    .action(action((m) => m.deleteQueue));
}

const byId = ['--id <text>', 'the job that was added with this ID', checked(parseJobId)] as const;
const job = 'PARTITION:OFFSET, or OFFSET for partition 0';
const jobStates = ['waiting', 'delayed', 'running', 'dead', 'completed'];

function addJobCommands(queue: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/queue-jobs.ts'));
  const following = lazyActions(terminal, () => import('../commands/queue-results.ts'));
  withRunOptions(clusterCommand(queue, 'add <queue> <value>', 'add a job; fleetmq produce adds many'))
    .option('-k, --key <text>', 'jobs with the same key run one at a time, in order')
    .option('--delay <duration>', 'run the job after this time, at most 366d', checked(parseJobDelay))
    .option('--id <text>', 'drop the job if the queue has, or recently had, one with this ID', checked(parseJobId))
    .addOption(
      new Option(
        '--if-pending <action>',
        'with --id: keep or replace a waiting or delayed job, and ignore others',
      ).choices(['keep', 'replace']),
    )
    .option(
      '--max-wait <duration>',
      'with --if-pending replace: run at most this long after the first replaced job was added',
      checked(parseJobDelay),
    )
    .option('--check-duplicate', 'with --id: report whether the job was dropped')
    .option('-H, --header <name=value>', 'add a header (repeatable)', repeatable(collectPair))
    .option('--wait', "print the job's result, waiting for up to --timeout")
    .description(addHelp)
    .addHelpText('after', examples('fleetmq queue add emails \'{"to":"a@example.com"}\' --key customer-7 --delay 10m'))
    .action(action((m) => m.addJob));
  clusterCommand(queue, 'jobs <queue>', 'list unfinished jobs, or completed ones, newest first')
    .addOption(
      new Option('--state <state>', 'only jobs in this state (default: all unfinished ones)').choices(jobStates),
    )
    .option('--from <job>', `start at this job: ${job}`, checked(parseJob))
    .option('-n, --limit <count>', 'list at most this many jobs', checked(parsePositive), 100)
    .addHelpText('after', examples('fleetmq queue jobs emails --state dead'))
    .action(action((m) => m.listJobs));
  clusterCommand(queue, 'show <queue>', "show a job's state and contents, and its result or stack trace")
    .argument('[job]', job, checked(parseJob))
    .option(...byId)
    .addHelpText('after', examples('fleetmq queue show emails 0:42', 'fleetmq queue show emails --id welcome-7'))
    .action(following((m) => m.showJob));
  clusterCommand(queue, 'result <queue>', "print a job's result, waiting for up to --timeout")
    .argument('[job]', job, checked(parseJob))
    .option(...byId)
    .description('The exit code is 1 if the job is dead or cancelled, and 3 if it has not finished.')
    .addHelpText('after', examples('fleetmq queue result emails 0:42 --timeout 5m'))
    .action(following((m) => m.showResult));
  clusterCommand(queue, 'retry <queue>', 'run dead jobs again with all their attempts, or delayed jobs now')
    .argument('[job...]', job, repeatable(collectJobs))
    .option(...byId)
    .option('--dead', 'retry every dead job')
    .description(skippedHelp)
    .addHelpText(
      'after',
      examples(
        'fleetmq queue retry emails 0:42 0:57',
        'fleetmq queue retry emails --id welcome-7',
        'fleetmq queue retry emails --dead',
      ),
    )
    .action(action((m) => m.retryJobs));
  destructive(clusterCommand(queue, 'discard <queue>', 'permanently remove jobs, and abort those that are running'))
    .alias('cancel')
    .argument('[job...]', job, repeatable(collectJobs))
    .option(...byId)
    .option('--dead', 'discard every dead job')
    .option('--skip-running', 'leave running jobs alone instead of aborting them')
    .description(skippedHelp)
    .addHelpText('after', examples('fleetmq queue discard emails 42', 'fleetmq queue discard emails --dead --yes'))
    .action(action((m) => m.discardJobs));
}

function addScheduleCommands(queue: Command, terminal: Terminal): void {
  const action = lazyActions(terminal, () => import('../commands/queue-schedules.ts'));
  const every = new Option('--every <duration>', 'add the job at this interval').argParser(
    checked(parseScheduleInterval),
  );
  withRunOptions(
    clusterCommand(queue, 'schedule <queue> <id> <value>', 'create or replace a schedule, which adds a job repeatedly'),
  )
    .option('--cron <expression>', 'add the job at these times: five fields, or six with the seconds first')
    .option('--time-zone <name>', 'the time zone of --cron, such as Europe/Berlin (default: UTC)')
    .addOption(every.conflicts(['cron', 'timeZone']))
    .option('-k, --key <text>', "with a key, the schedule's jobs never overlap")
    .option('--skip-if-pending', "skip an occurrence while the schedule's last job is waiting or delayed")
    .option('-H, --header <name=value>', 'add a header (repeatable)', repeatable(collectPair))
    .description('Give either --every or --cron. See [Schedules](docs/reference/queues.md#schedules).')
    .addHelpText(
      'after',
      examples(
        "fleetmq queue schedule reports daily sales --cron '30 6 * * *' --time-zone Europe/Berlin",
        'fleetmq queue schedule probes api ping --every 5m',
      ),
    )
    .action(action((m) => m.setSchedule));
  clusterCommand(queue, 'schedules <queue>', "list a queue's schedules and their next times")
    .addHelpText('after', examples('fleetmq queue schedules reports'))
    .action(action((m) => m.listSchedules));
  clusterCommand(queue, 'unschedule <queue> <id>', 'remove a schedule, but not the jobs that it has added')
    .addHelpText('after', examples('fleetmq queue unschedule reports daily'))
    .action(action((m) => m.removeSchedule));
}

function withRunOptions(command: Command): Command {
  const duration = checked(parseDuration);
  const fixed = new Option('--fixed-backoff <duration>', 'the delay before every retry').argParser(duration);
  return command
    .option('--priority <level>', "from 1, which runs first, to the queue's --priority-levels", checked(parsePriority))
    .option('--attempts <count>', "how many times the job may fail (default: the queue's)", checked(parsePositive))
    .option('--backoff <duration>', "the first retry's delay, which then doubles (default: the queue's)", duration)
    .addOption(fixed.conflicts('backoff'));
}

function withSettings(command: Command, { showDefaults }: { readonly showDefaults: boolean }): Command {
  for (const setting of settingsWithOptions) {
    const { flag, help } = setting.option;
    const description = showDefaults ? `${help} (default: ${defaultTextOf(setting)})` : help;
    const option = new Option(`${flag} <${placeholderOf(setting)}>`, description);
    if (setting.kind === 'choice' && !setting.namesTopic) option.choices(setting.choices);
    else option.argParser(checked((text) => parseSetting(setting, text)));
    command.addOption(option);
  }
  return command.option('-c, --config <name=value>', 'another topic setting (repeatable)', repeatable(collectSetting));
}
