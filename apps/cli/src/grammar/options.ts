/** The building blocks of the command grammars: value parsers, options that many commands share, examples and lazy actions. */
import { isDomainError, parseDuration } from '@fleetmq/shared';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { collectNames, collectPartitions, collectSetting, parseDelay, parseThrottle } from '../arguments/parse.ts';
import { connectionSettings } from '../connection/settings.ts';
import { UsageError } from '../failure.ts';
import type { Terminal } from '../terminal.ts';

type Parser<Value> = (text: string, before: unknown) => Value;

const repeatableParsers = new WeakSet<object>();

/** Adapts a parser to commander, which names the option in the error only for its own error class. */
export function checked<Value>(parse: (text: string) => Value): Parser<Value> {
  return (text) => {
    try {
      return parse(text);
    } catch (error) {
      throw error instanceof UsageError || isDomainError(error) ? new InvalidArgumentError(error.message) : error;
    }
  };
}

/** Like `checked`, for an option that can be given several times. `collect` also receives the values so far. */
export function repeatable<Value>(collect: (text: string, before?: Value) => Value): Parser<Value> {
  const parser: Parser<Value> = (text, before) => checked((each) => collect(each, before as Value))(text, before);
  repeatableParsers.add(parser);
  return parser;
}

/** commander keeps only the last value of an option, so `-f a.txt -f b.txt` would silently skip a file. */
export function refuseRepeatedOptions(command: Command): void {
  for (const option of command.options) {
    if (!option.required || repeatableParsers.has(option.parseArg ?? {})) continue;
    let first: string | undefined;
    command.on(`option:${option.name()}`, (value: string) => {
      first ??= value;
      if (value !== first) throw new UsageError(`${option.long} takes one value, but got "${first}" and "${value}"`);
    });
  }
}

/** Refuses the long option `name` unless one of the flags that give it an effect is set too. */
export function onlyWith(name: string, ...flags: readonly string[]): (command: Command) => void {
  return (command) => {
    const isGiven = (long: string): boolean => command.getOptionValueSource(new Option(long).attributeName()) === 'cli';
    if (isGiven(name) && !flags.some(isGiven))
      throw new UsageError(`${name} has no effect without ${flags.join(' or ')}`);
  };
}

export function durationOption(name: string, description: string, standard: string): Option {
  const option = new Option(`${name} <duration>`, description);
  return option.argParser(checked(parseDelay)).default(parseDuration(standard), standard);
}

/** For a command that waits for the cluster to finish its work. */
export function stallTimeoutOption(): Option {
  const description = 'exit with code 3 once the wait has made no progress for this long (default: no limit)';
  return new Option('--stall-timeout <duration>', description).argParser(checked(parseDelay));
}

export function partitionsOption(description = 'only these partitions, such as 3, 0,2 or 0-5'): Option {
  const option = new Option('-p, --partition <list>', description);
  return option.argParser(repeatable(collectPartitions));
}

export function throttleOption(): Option {
  const description =
    'the rate at which each broker sends replica data, such as 100MiB/s, or none; units are always powers of 1,024 (default: 16MiB/s)';
  return new Option('--throttle <rate>', description).argParser(checked(parseThrottle));
}

export const nodeDryRunHelp = '--dry-run only checks that the node exists.';

export const timeHelp = 'TIME is ISO 8601 (2026-01-31T09:00:00Z), Unix seconds or milliseconds, or an age (-2h).';

interface CommonSettings {
  /** The values of `--output`. The first is the default. */
  readonly outputs?: readonly string[];
  readonly timeout?: Option;
}

/** Adds a subcommand that talks to a cluster. Its action receives `CommonOptions`. */
export function clusterCommand(
  parent: Command,
  usage: string,
  summary: string,
  { outputs, timeout = durationOption('--timeout', 'the deadline for each request', '30s') }: CommonSettings = {},
): Command {
  const command: Command = parent
    .command(usage)
    .summary(summary)
    .optionsGroup('Connection options:')
    .option('--context <name>', 'use this context instead of the current one ($FLEETMQ_CONTEXT)')
    .on('option:timeout', () => command.setOptionValue('isTimeoutExplicit', true));
  for (const option of connectionOptions({ showVariables: true })) command.addOption(option);
  return commonOptions(command.optionsGroup('Common options:').addOption(timeout), outputs);
}

/** Adds a subcommand that needs no cluster. Its action receives `OutputOptions`. */
export function localCommand(parent: Command, usage: string, summary: string): Command {
  return commonOptions(parent.command(usage).summary(summary).optionsGroup('Common options:'));
}

function commonOptions(command: Command, outputs: readonly string[] = ['table', 'json', 'ndjson']): Command {
  return command
    .addOption(new Option('-o, --output <format>', 'the output format').choices(outputs).default(outputs[0]))
    .option('-q, --quiet', 'print only errors to stderr')
    .optionsGroup('Options:');
}

export function connectionOptions({ showVariables }: { readonly showVariables: boolean }): Option[] {
  return Object.entries(connectionSettings).map(([name, { flag, variable, help }]) => {
    const option = new Option(flag, showVariables && variable !== undefined ? `${help} ($${variable})` : help);
    return name === 'brokers' ? option.conflicts('url') : option;
  });
}

/** Adds the options of `DestructiveOptions`. */
export function destructive(command: Command): Command {
  return command
    .option('--dry-run', 'show what would happen, and change nothing')
    .option('--yes', 'do not ask for confirmation; required without a terminal');
}

/** Adds the options of a command that changes topic settings. `inherited` names the value that a removed setting returns to. */
export function altering(command: Command, inherited: string): Command {
  return command
    .option(
      '-c, --config <name=value>',
      'set a value, such as retention.ms=7d (repeatable)',
      repeatable(collectSetting),
    )
    .option('--remove <name>', `return a setting to ${inherited} (repeatable)`, repeatable(collectNames))
    .option('--dry-run', 'validate the change without applying it')
    .option('--yes', 'on a terminal, do not ask before records are deleted from tiered storage');
}

/** The text for `addHelpText('after', ...)`. A test checks that every example parses. */
export function examples(...lines: readonly string[]): string {
  return `\nExamples:\n${lines.map((line) => `  ${line}`).join('\n')}`;
}

type Action = (terminal: Terminal, ...args: never[]) => Promise<void>;

/** Returns a function that turns an export of a lazily imported module into an action. It is called with (terminal, ...arguments, options). */
export function lazyActions<Module>(
  terminal: Terminal,
  load: () => Promise<Module>,
): (pick: (module: Module) => Action) => (...args: unknown[]) => Promise<void> {
  return (pick) =>
    async (...args) =>
      pick(await load())(terminal, ...(args as never[]));
}

export const lockoutOption = ['--confirm-lockout', 'do it even if that removes the last administrator'] as const;
