/**
 * Builds the command tree and runs one command line. Each command group has a file in `grammar/` for its options, help and examples,
 * and one in `commands/` for its actions. Actions are imported when they run, so `--help` and usage errors do not load the client.
 *
 * To add a group, write those two files and list it in `groups`. `npm run generate` writes docs/reference/commands.md from the tree.
 */
import { releaseVersion } from '@fleetmq/shared';
import { Command, CommanderError } from 'commander';
import { describeFailure, exitCode, formatFailure, UsageError } from './failure.ts';
import { addAcl } from './grammar/acl.ts';
import { addBackup } from './grammar/backup.ts';
import { addBench } from './grammar/bench.ts';
import { addBroker } from './grammar/broker.ts';
import { addCerts } from './grammar/certs.ts';
import { addCluster } from './grammar/cluster.ts';
import { addCompletion } from './grammar/completion.ts';
import { addConsume } from './grammar/consume.ts';
import { addContext } from './grammar/context.ts';
import { addController } from './grammar/controller.ts';
import { addDev } from './grammar/dev.ts';
import { addErase } from './grammar/erase.ts';
import { addGroup } from './grammar/group.ts';
import { helpFormat } from './grammar/help.ts';
import { addImport } from './grammar/import.ts';
import { addLoad } from './grammar/load.ts';
import { addLogin } from './grammar/login.ts';
import { refuseRepeatedOptions } from './grammar/options.ts';
import { addPartition } from './grammar/partition.ts';
import { addProduce } from './grammar/produce.ts';
import { addProto } from './grammar/proto.ts';
import { addEvents, addQuery } from './grammar/query.ts';
import { addQueue } from './grammar/queue.ts';
import { addQuota } from './grammar/quota.ts';
import { addSchema } from './grammar/schema.ts';
import { addServer } from './grammar/server.ts';
import { addToken } from './grammar/token.ts';
import { addTopic } from './grammar/topic.ts';
import { addTransactions } from './grammar/txn.ts';
import { addUser } from './grammar/user.ts';
import { translateHabits } from './habits/translate.ts';
import { escapeText } from './output/escape.ts';
import { isPipeError, type Terminal, write } from './terminal.ts';

const groups = [
  addTopic,
  addSchema,
  addProto,
  addProduce,
  addLoad,
  addConsume,
  addQuery,
  addEvents,
  addBench,
  addGroup,
  addQueue,
  addErase,
  addTransactions,
  addCluster,
  addBroker,
  addPartition,
  addController,
  addBackup,
  addImport,
  addCerts,
  addLogin,
  addContext,
  addUser,
  addAcl,
  addQuota,
  addToken,
  addServer,
  addDev,
  addCompletion,
];

const gettingStarted = `
Getting started:
  fleetmq server
  fleetmq topic create greetings
  echo hello | fleetmq produce greetings
  fleetmq consume greetings --from earliest

Many spellings of Kafka's tools, kcat and rpk work too, such as
--bootstrap-server and --from-beginning.
Gateways serve the manual at /docs/, such as http://127.0.0.1:7600/docs/.

Exit codes: 0 success, 1 failure, 2 usage error, 3 cluster unavailable,
4 permission denied.`;

/** Runs the arguments that follow `fleetmq`, and returns the exit code. It never throws or exits. */
export async function run(terminal: Terminal, args: readonly string[]): Promise<number> {
  let asJson = wantsJson(args);
  const program = createProgram(terminal);
  let help = '';
  for (const command of everyCommand(program)) {
    command.exitOverride().configureOutput({
      writeOut: (text) => {
        help += text;
      },
      writeErr: (text) => void terminal.stderr.write(text),
      outputError: (text, writeErr) => writeErr(formatUsageError(text, asJson)),
    });
  }
  try {
    const words = translateHabits(program, args);
    asJson = wantsJson(words);
    await program.parseAsync([...words], { from: 'user' }).catch((error: unknown) => {
      // commander throws to end the parse after --help and --version too.
      if (error instanceof CommanderError && error.exitCode === 0) return write(terminal.stdout, help);
      throw error;
    });
    return exitCode.ok;
  } catch (error) {
    if (isPipeError(error)) return exitCode.ok;
    if (error instanceof CommanderError) return exitCode.usage;
    const failure = describeFailure(error);
    await write(terminal.stderr, formatFailure(failure, asJson)).catch(() => undefined);
    return failure.exitCode;
  }
}

export function createProgram(terminal: Terminal): Command {
  const program = new Command('fleetmq')
    .description('Produce and consume records, and manage a FleetMQ cluster.')
    .version(releaseVersion)
    .configureHelp(helpFormat)
    // Otherwise a value such as `--key -V` would print the version and exit with 0.
    .enablePositionalOptions()
    .showSuggestionAfterError()
    .addHelpText('after', gettingStarted);
  for (const add of groups) add(program, terminal);
  for (const command of everyCommand(program).slice(1)) {
    refuseRepeatedOptions(command);
    if (command.options.some(({ long }) => long === '--version')) continue;
    command.version(releaseVersion);
    command.options.at(-1)?.hideHelp();
  }
  return program;
}

export function everyCommand(command: Command): Command[] {
  return [command, ...command.commands.flatMap(everyCommand)];
}

function wantsJson(args: readonly string[]): boolean {
  return /^(nd)?json$/.test(outputIn(args) ?? '');
}

/** Finds `--output` without commander, so that a command line which does not parse still gets its error as JSON. */
function outputIn(args: readonly string[]): string | undefined {
  if (args[0] === 'bench' && args.includes('--json')) return 'json';
  const at = args.findIndex((arg) => arg === '-o' || arg === '--output');
  return at >= 0 ? args[at + 1] : args.map((arg) => /^(?:--output=|-o)(.+)$/.exec(arg)?.[1]).find((found) => found);
}

/** commander's text quotes the user's arguments, and may have a suggestion on a second line. */
function formatUsageError(text: string, asJson: boolean): string {
  const line = text.trimEnd().replace('\n(Did you mean', ' (Did you mean');
  if (!asJson) return `${escapeText(line)}\n`;
  return formatFailure(describeFailure(new UsageError(line.replace(/^error: /, ''))), true);
}
