/**
 * Reads settings from environment variables and flags; config-file.ts reads the file. Each source returns its values with
 * their origin, and reports every unknown key together with the closest known one.
 */
import { readFileSync } from 'node:fs';
import { DomainError, suggestion } from '@fleetmq/shared';
import type { Setting } from './config-schema.ts';
import { expandHome } from './home-path.ts';

export interface Origin {
  readonly kind: 'default' | 'file' | 'environment' | 'flag';
  /** `broker.yaml:7`, `FLEETMQ_NODE_ID`, `--node.id`; for a default, the memory limit that lowered it, if any. */
  readonly place: string;
}

export interface Found {
  readonly setting: Setting;
  readonly value: unknown;
  readonly origin: Origin;
}

export interface SourceResult {
  readonly found: readonly Found[];
  readonly problems: readonly string[];
}

/** Reads the variables that start with `<prefix>_`, except the `ignored` ones, which belong to other programs. */
export function readEnvironmentSource(
  environment: Readonly<Record<string, string | undefined>>,
  settings: readonly Setting[],
  options: { readonly prefix: string; readonly ignored: readonly string[] },
): SourceResult {
  const found: Found[] = [];
  const problems: string[] = [];
  const known = new Map(settings.map((setting) => [setting.variable, setting]));
  for (const [variable, text] of Object.entries(environment)) {
    if (text === undefined || !variable.startsWith(`${options.prefix}_`) || options.ignored.includes(variable))
      continue;
    const origin: Origin = { kind: 'environment', place: variable };
    const setting = known.get(variable);
    const fromFile = known.get(variable.replace(/_FILE$/, ''));
    if (setting !== undefined) found.push({ setting, value: setting.parse(text), origin });
    else if (fromFile?.secret) addSecret(fromFile, text);
    else if (fromFile !== undefined)
      problems.push(`${variable}: only secrets are read from files, and ${fromFile.key} is not a secret`);
    else problems.push(`unknown key ${variable} in the environment${suggestion(variable, [...known.keys()])}`);

    function addSecret(target: Setting, path: string): void {
      const read = readText(path);
      if (environment[target.variable] !== undefined)
        problems.push(`${target.variable} and ${variable} are both set: remove one`);
      else if (read.problem !== undefined) problems.push(`${variable}: ${path} cannot be read: ${read.problem}`);
      // Editors and secret stores end a file with a line break that is not part of the secret.
      else found.push({ setting: target, value: target.parse(read.content.replace(/\r?\n$/, '')), origin });
    }
  }
  return { found, problems };
}

interface Flag {
  /** `--section.key`, or an argument that is not a flag. */
  readonly name: string;
  readonly text: string | undefined;
}

/** Pairs each flag with its value, which follows `=` or is the next argument. */
function splitFlags(flags: readonly string[]): Flag[] {
  const result: Flag[] = [];
  for (let index = 0; index < flags.length; index++) {
    const argument = flags[index] as string;
    const [, name, text] = /^(--[^=]+)(?:=(.*))?$/s.exec(argument) ?? [];
    const takesNext = name !== undefined && text === undefined && flags[index + 1]?.startsWith('--') === false;
    result.push({ name: name ?? argument, text: takesNext ? flags[++index] : text });
  }
  return result;
}

/** Separates `--config` from the settings. Throws INVALID_CONFIG if it names no file. */
export function settingSources(
  argv: readonly string[],
  environment: Readonly<Record<string, string | undefined>>,
): { file: string | undefined; flags: string[] } {
  const flags = splitFlags(argv);
  const config = flags.findLast(({ name }) => name === '--config');
  if (config !== undefined && !config.text) throw new DomainError('INVALID_CONFIG', '--config needs a file name');
  return {
    file: config?.text ?? (environment['FLEETMQ_CONFIG'] || undefined),
    flags: flags
      .filter(({ name }) => name !== '--config')
      .map(({ name, text }) => (text === undefined ? name : `${name}=${text}`)),
  };
}

/** Reads `--section.key=value` and `--section.key value`. A boolean setting without a value is true. */
export function readFlagSource(flags: readonly string[], settings: readonly Setting[]): SourceResult {
  const found: Found[] = [];
  const problems: string[] = [];
  const known = new Map(settings.map((setting) => [`--${setting.key}`, setting]));
  for (const { name, text } of splitFlags(flags)) {
    const setting = known.get(name);
    if (!name.startsWith('--'))
      problems.push(`unexpected argument ${JSON.stringify(name)}: flags look like --section.key=value`);
    else if (setting === undefined)
      problems.push(`unknown key ${name} in the flags${suggestion(name, [...known.keys()])}`);
    else if (text === undefined && !setting.isBoolean) problems.push(`${name} needs a value`);
    else found.push({ setting, value: setting.parse(text ?? 'true'), origin: { kind: 'flag', place: name } });
  }
  return { found, problems };
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function readText(path: string): { content: string; problem?: undefined } | { content?: undefined; problem: string } {
  try {
    return { content: readFileSync(expandHome(path), 'utf8') };
  } catch (error) {
    return { problem: messageOf(error) };
  }
}
