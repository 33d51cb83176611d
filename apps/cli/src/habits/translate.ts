/**
 * Rewrites a command line that has spellings of other tools (table.ts) into our own, before commander parses it. A line without
 * any is returned as it is, and neither an option's value nor a word after `--` is ever taken for a spelling.
 */
import { existsSync } from 'node:fs';
import type { Command, Option } from 'commander';
import { UsageError } from '../failure.ts';
import { offsetAsOutputError } from './offsets.ts';
import { type CommandHabit, commandHabits, type OptionMeaning, optionHabits } from './table.ts';

/** A command line that is being translated. */
interface Line {
  command: Command;
  /** The words that select `command`. */
  path: string[];
  /** The words that have not been read yet. */
  readonly unread: string[];
  readonly options: string[];
  readonly operands: string[];
  /** The positional arguments that were given as options, by name. */
  readonly named: Map<string, string>;
  /** kcat and rpk read a topic from its beginning unless they are told otherwise. */
  startsAtEarliest: boolean;
  isChanged: boolean;
}

const informationFlags = ['-h', '--help', '-V', '--version'];

/** @throws UsageError that names our equivalent of a spelling that we do not accept. */
export function translateHabits(program: Command, args: readonly string[]): readonly string[] {
  const line: Line = {
    command: program,
    path: [],
    unread: [...args],
    options: [],
    operands: [],
    named: new Map(),
    startsAtEarliest: false,
    isChanged: false,
  };
  const wantsInformation = args.some((word) => informationFlags.includes(word));
  readCommand(program, line, wantsInformation);
  // `server` passes unknown options on as settings, so only the commands with --url are safe to take apart.
  if (wantsInformation || ownOption(line.command, '--url') === undefined) return [...line.path, ...line.unread];
  while (line.unread.length > 0) readWord(line);
  return line.isChanged ? wordsOf(line) : args;
}

function readCommand(program: Command, line: Line, wantsInformation: boolean): void {
  for (;;) {
    const next = line.unread[0];
    if (next === undefined) return;
    const child = childOf(line.command, next);
    if (child !== undefined) {
      line.unread.shift();
      line.command = child;
      line.path.push(child.name());
      continue;
    }
    const found = findCommandHabit(line);
    if (found === undefined) return;
    const { means, startsAtEarliest = false } = found.habit;
    if (typeof means !== 'string') {
      if (wantsInformation) return;
      throw new UsageError(`${['fleetmq', ...line.path].join(' ')} has no ${line.unread[found.index]}`, means.advice);
    }
    line.unread.splice(found.index, 1);
    line.unread.unshift(...means.split(' '));
    line.command = program;
    line.path = [];
    line.startsAtEarliest = startsAtEarliest;
    line.isChanged = true;
  }
}

function findCommandHabit({ path, unread }: Line): { habit: CommandHabit; index: number } | undefined {
  const beginsWithFlag = unread[0]?.startsWith('-') === true;
  const maySelect = (word: string, index: number): boolean => index === 0 || (beginsWithFlag && word.startsWith('-'));
  for (const habit of commandHabits.filter(({ under }) => under === path.join(' '))) {
    const index = unread.findIndex((word, at) => maySelect(word, at) && habit.words.includes(word));
    if (index >= 0) return { habit, index };
  }
  return undefined;
}

function readWord(line: Line): void {
  const word = line.unread.shift() as string;
  if (word === '--') {
    line.operands.push(...line.unread.splice(0));
    return;
  }
  // An attached value follows `=` after a long flag, and directly after a short one.
  const match = /^(--[^=]+)(?:=(.*))?$/s.exec(word) ?? /^(-\D)(.+)?$/s.exec(word);
  if (match === null) {
    line.operands.push(word);
    return;
  }
  const flag = match[1] as string;
  const attached = match[2];
  const own = ownOption(line.command, flag);
  const means = own === undefined ? findOptionMeaning(line, flag) : ownMeaning(own, flag);
  if (means === undefined) {
    line.options.push(word);
    return;
  }
  line.isChanged ||= own === undefined;
  applyMeaning(line, flag, attached, means);
}

function ownMeaning({ required }: Option, flag: string): OptionMeaning {
  return required ? { option: flag } : { words: [flag] };
}

function findOptionMeaning({ command, path }: Line, flag: string): OptionMeaning | undefined {
  const habit = optionHabits.find(({ on, flags, means }) => {
    if (!flags.includes(flag)) return false;
    if (on !== undefined) return on.includes(path.join(' '));
    if ('option' in means) return ownOption(command, means.option) !== undefined;
    if ('argument' in means) return command.registeredArguments.some((each) => each.name() === means.argument);
    return true;
  });
  return habit?.means;
}

function applyMeaning(line: Line, flag: string, attached: string | undefined, means: OptionMeaning): void {
  const name = line.path.join(' ');
  if ('advice' in means) throw new UsageError(`fleetmq ${name} has no ${flag}`, means.advice);
  if ('words' in means) {
    if (attached !== undefined && flag.startsWith('--')) throw new UsageError(`${flag} takes no value`);
    // Short flags can be combined, as in -eq.
    if (attached !== undefined) line.unread.unshift(`-${attached}`);
    line.options.push(...means.words);
    line.startsAtEarliest ||= means.startsAtEarliest === true;
    return;
  }
  const value = attached ?? line.unread.shift();
  if (value === undefined) {
    if (line.isChanged) throw new UsageError(`${flag} needs a value`);
    return;
  }
  if ('option' in means) {
    const clash = clashOf(name, flag, value);
    if (clash !== undefined) throw clash;
    line.options.push(means.option, means.convert?.(value) ?? value);
    return;
  }
  const first = line.named.get(means.argument) ?? value;
  if (first !== value) throw new UsageError(`${flag} takes one value, but got "${first}" and "${value}"`);
  if (attached === undefined && value.startsWith('--')) throw new UsageError(`${flag} needs a value`);
  line.named.set(means.argument, value);
}

/** Returns an error if the value shows that one of our flags was meant as another tool's. */
function clashOf(command: string, flag: string, value: string): UsageError | undefined {
  if (command === 'consume' && flag === '-o') return offsetAsOutputError(value);
  const isFormat = command === 'produce' && flag === '-f' && /%[kv]/.test(value) && !existsSync(value);
  if (!isFormat) return undefined;
  const advice = "--key-separator ' ' splits each line into a key and a value, and --ndjson reads JSON records";
  return new UsageError(`-f is the file to read, but "${value}" is a format`, advice);
}

function wordsOf({ command, path, options, operands, named, startsAtEarliest }: Line): string[] {
  const positional = [...operands];
  for (const [index, argument] of command.registeredArguments.entries()) {
    const value = named.get(argument.name());
    if (value !== undefined) positional.splice(index, 0, value);
  }
  const start = startsAtEarliest && !options.includes('--from') ? ['--from', 'earliest'] : [];
  return [...path, ...start, ...options, '--', ...positional];
}

function childOf(command: Command, word: string): Command | undefined {
  return command.commands.find((each) => each.name() === word || each.aliases().includes(word));
}

function ownOption(command: Command, flag: string): Option | undefined {
  return command.options.find(({ short, long }) => flag === short || flag === long);
}
