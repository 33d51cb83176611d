/**
 * Parses Java's properties files and the JAAS entry inside one. Errors never quote a value, because it may be a secret.
 *
 * Sources: java.util.Properties.load, and JaasConfig in Kafka, which uses java.io.StreamTokenizer.
 */
import { readFileSync } from 'node:fs';
import { decodeFile } from '@fleetmq/shared/runtime/text-file';
import { UsageError } from '../failure.ts';

export type Properties = Pick<ReadonlyMap<string, string>, 'get'>;

const escapes: Readonly<Record<string, string>> = { t: '\t', n: '\n', r: '\r', f: '\f' };
const entryPattern = /^((?:\\.|[^\\=: \t\f])*)[ \t\f]*[=:]?[ \t\f]*(.*)$/s;

/** The last value of a name wins. Values are trimmed, as Kafka trims them. */
export function parseProperties(text: string): Map<string, string> {
  const properties = new Map<string, string>();
  let entry = '';
  for (const [index, raw] of [...text.split(/\r\n|\r|\n/), ''].entries()) {
    const line = raw.replace(/^[ \t\f]+/, '');
    if (entry === '' && /^([#!]|$)/.test(line)) continue;
    const isContinued = (/\\*$/.exec(line)?.[0].length ?? 0) % 2 === 1;
    entry += isContinued ? line.slice(0, -1) : line;
    if (isContinued) continue;
    const [, name = '', value = ''] = entryPattern.exec(entry) ?? [];
    properties.set(unescapeProperty(name, index + 1), unescapeProperty(value, index + 1).trim());
    entry = '';
  }
  return properties;
}

function unescapeProperty(text: string, line: number): string {
  return text.replace(/\\(u[0-9a-fA-F]{4}|.)/gs, (_, code: string) => {
    if (code === 'u')
      throw new UsageError(
        `--command-config has an invalid \\u escape in line ${line}`,
        'write each backslash as \\\\',
      );
    return code.length > 1 ? String.fromCharCode(Number.parseInt(code.slice(1), 16)) : (escapes[code] ?? code);
  });
}

export interface JaasEntry {
  readonly loginModule: string;
  readonly options: ReadonlyMap<string, string>;
}

const jaasToken = /\s+|\/\/[^\n]*|\/\*.*?\*\/|("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[=;]|[^\s=;"']+|.)/gs;

/** Parses `MODULE FLAG NAME=VALUE ...;`. */
export function parseJaas(text: string): JaasEntry {
  const tokens = [...text.matchAll(jaasToken)].flatMap(([, token]) => token ?? []);
  const [loginModule = '', flag = '', ...rest] = tokens;
  const malformed = new UsageError(
    'sasl.jaas.config in --command-config is malformed',
    'write it as: MODULE required username="NAME" password="PASSWORD"; and end each line but its last with a backslash',
  );
  if (!/^(required|requisite|sufficient|optional)$/i.test(flag) || rest.pop() !== ';') throw malformed;
  const options = new Map<string, string>();
  while (rest.length > 0) {
    const [name = '', equals, value = ';'] = rest.splice(0, 3);
    if (equals !== '=' || /^[=;"']$/.test(value)) throw malformed;
    options.set(name, /^["']/.test(value) ? unescapeQuoted(value.slice(1, -1)) : value);
  }
  return { loginModule, options };
}

/** Returns the text of the `KafkaClient` entry of a JAAS file. */
export function clientEntryOf(file: string): string | undefined {
  const tokens = [...file.matchAll(jaasToken)]
    .flatMap(([, token]) => token ?? [])
    .flatMap((token) => (/^["']/.test(token) ? token : (token.match(/[{}]|[^{}]+/g) ?? [])));
  const start = tokens.findIndex((token, index) => token === '{' && tokens[index - 1] === 'KafkaClient');
  return start < 0 ? undefined : tokens.slice(start + 1, tokens.indexOf('}', start)).join(' ');
}

function unescapeQuoted(text: string): string {
  const named: Readonly<Record<string, string>> = { ...escapes, a: '\x07', b: '\b', v: '\v' };
  return text.replace(/\\([0-3][0-7]{2}|[0-7]{1,2}|.)/gs, (_, code: string) =>
    /^[0-7]/.test(code) ? String.fromCharCode(Number.parseInt(code, 8)) : (named[code] ?? code),
  );
}

/** `name` is the option or property that has the path. */
export function readNamedFile(name: string, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new UsageError(`cannot read ${name}: ${(error as Error).message}`, 'check the path and its permissions');
  }
}

export function readNamedText(name: string, path: string): string {
  const bytes = readNamedFile(name, path);
  try {
    return decodeFile(bytes);
  } catch (error) {
    throw new UsageError(`cannot read ${name}: ${(error as Error).message}`);
  }
}

export function invalidProperty(message: string, advice: string): UsageError {
  return new UsageError(`in --command-config, ${message}`, advice);
}
