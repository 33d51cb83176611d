/** Renders the page of commands from the CLI's grammar, which also prints `--help`. */
import { blocksOf } from '@fleetmq/cli/src/grammar/help.ts';
import { clusterCommand } from '@fleetmq/cli/src/grammar/options.ts';
import { createProgram } from '@fleetmq/cli/src/program.ts';
import { processTerminal } from '@fleetmq/cli/src/terminal.ts';
import { capitalized, code, page, table } from './markdown.ts';
import { markdownOf } from './plain-text.ts';

type Command = ReturnType<typeof createProgram>;
type Option = Command['options'][number];
type Argument = Command['registeredArguments'][number];

const introduction = `This page has every command of \`fleetmq\`, with the text that \`fleetmq COMMAND --help\` prints.
[Command line](cli.md) explains what the commands share, such as exit codes, logins and the notation of times.`;

const commonIntroduction = `Every command that connects to a cluster takes these options. Its section repeats one only if
it differs there. The section of any other command lists all of its options.`;

export function commandsPage(): string {
  const program = createProgram(processTerminal());
  const commands = subcommandsOf(program);
  const index = commands.map((command) => [linkTo(command), markdownOf(blocksOf(command)[0] ?? '')]);
  const common = clusterCommand(program, 'common', '').options;
  return page('Commands', 'apps/cli/src/grammar', [
    introduction,
    table(['Command', 'Purpose'], index),
    '## Common options',
    commonIntroduction,
    table(['Option', 'Meaning'], common.map(optionRow)),
    ...commands.flatMap((command) => section(command, common)),
  ]);
}

function section(command: Command, common: readonly Option[]): string[] {
  const path = pathOf(command);
  const heading = `${'#'.repeat(path.length + 1)} ${code(path.join(' '))}`;
  const text = blocksOf(command).map(markdownOf);
  const subcommands = subcommandsOf(command);
  if (subcommands.length > 0) {
    const links = `Its commands are ${subcommands.map(linkTo).join(', ')}.`;
    return [heading, ...text, links, ...subcommands.flatMap((each) => section(each, common))];
  }
  const usage = ['fleetmq', ...path, command.usage()].join(' ');
  const aliases = command.aliases().map((alias) => `${code(path.with(-1, alias).join(' '))} is an alias.`);
  return [heading, code(usage), ...text, ...aliases, ...parameters(command, common), examplesOf(command)];
}

function parameters(command: Command, common: readonly Option[]): string[] {
  const described = command.registeredArguments.filter(({ description }) => description !== '');
  const rows = [...described.map(argumentRow), ...ownOptions(command, common).map(optionRow)];
  if (rows.length === 0) return [];
  return [table([described.length > 0 ? 'Argument or option' : 'Option', 'Meaning'], rows)];
}

function ownOptions(command: Command, common: readonly Option[]): Option[] {
  const visible = command.options.filter(({ hidden }) => !hidden);
  const connects = common.every(({ flags }) => visible.some((option) => option.flags === flags));
  if (!connects) return visible;
  const commonRows = common.map((option) => optionRow(option).join());
  return visible.filter((option) => !commonRows.includes(optionRow(option).join()));
}

function argumentRow(argument: Argument): string[] {
  return [code(argument.name()), meaningOf(argument)];
}

function optionRow(option: Option): string[] {
  const meaning = meaningOf(option);
  return [code(option.flags), option.mandatory ? `${meaning} Required.` : meaning];
}

/** A description may end with a default that commander does not know, because the action or the cluster applies it. */
function meaningOf({ description, argChoices, defaultValue, defaultValueDescription }: Option | Argument): string {
  const [meaning = '', describedDefault] = description.split(/ \(default: (.*)\)$/);
  const sentences = [sentence(meaning)];
  if (argChoices !== undefined) sentences.push(`One of ${argChoices.map(code).join(', ')}.`);
  if (describedDefault !== undefined) sentences.push(`Default: ${markdownOf(describedDefault)}.`);
  if (defaultValue !== undefined) sentences.push(`Default: ${code(defaultValueDescription ?? defaultValue)}.`);
  return sentences.join(' ');
}

/** A list of values, such as "earliest, latest or an offset", keeps its spelling. */
function sentence(text: string): string {
  const startsWithValue = /^\w+, /.test(text);
  return `${markdownOf(startsWithValue ? `Takes ${text}` : capitalized(text))}.`;
}

/** The examples are the only text that a command adds after its help. */
function examplesOf(command: Command): string {
  let added = '';
  const writeOut = (text: string): void => {
    added += text;
  };
  command.configureHelp({ formatHelp: () => '' });
  command.configureOutput({ writeOut }).outputHelp();
  const lines = added.replace('Examples:', '').trim().replaceAll('\n  ', '\n');
  return ['```sh', lines, '```'].join('\n');
}

function subcommandsOf(command: Command): Command[] {
  const visible = command.createHelp().visibleCommands(command);
  return command.commands.filter((each) => visible.includes(each));
}

function pathOf(command: Command): string[] {
  return command.parent === null ? [] : [...pathOf(command.parent), command.name()];
}

function linkTo(command: Command): string {
  return `[${code(command.name())}](#${pathOf(command).join('-')})`;
}
