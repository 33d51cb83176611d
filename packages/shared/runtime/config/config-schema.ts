/**
 * Lists the settings of a configuration schema, which is a Zod object of sections whose leaves are settings. It derives each
 * setting's three names (`listen.client.port` in the file, `FLEETMQ_LISTEN_CLIENT_PORT` in the environment and
 * `--listen.client.port` as a flag), whether it is secret, and how text is converted to its type.
 */
import { assert } from '@fleetmq/shared';
import { parse as parseYaml } from 'yaml';
import { z } from 'zod';
import { expandHome } from './home-path.ts';
import { type ShrinkingDefault, shrinkingDefaults } from './setting-types.ts';

export type ConfigSchema = z.ZodObject;

export interface Setting {
  /** `listen.clientPort`. */
  readonly key: string;
  readonly path: readonly string[];
  /** `FLEETMQ_LISTEN_CLIENT_PORT`. */
  readonly variable: string;
  readonly secret: boolean;
  readonly isBoolean: boolean;
  /** The range of a default that depends on the memory limit. */
  readonly shrinks?: ShrinkingDefault | undefined;
  /** Converts text to the setting's type. Anything that does not fit is returned unchanged, for the schema to judge. */
  readonly parse: (value: unknown) => unknown;
}

/** Marks a setting as secret: it is never printed, and may be read from a file named by `<VARIABLE>_FILE`. */
export function secret<Type extends z.ZodType>(type: Type): Type {
  return type.meta({ secret: true });
}

/** All settings of a schema, in its order. */
export function listSettings(schema: ConfigSchema, prefix: string): readonly Setting[] {
  const settings = [...walk(schema, [], prefix)];
  const variables = new Set(settings.map((setting) => setting.variable));
  assert(variables.size === settings.length, 'two settings share one environment variable');
  return settings;
}

/** The sections that are always there: a missing one means that all its settings have their defaults. */
export function listSections(schema: ConfigSchema, path: readonly string[] = []): readonly (readonly string[])[] {
  return Object.entries(schema.shape).flatMap(([name, type]) => {
    const section = type instanceof z.ZodObject ? type : undefined;
    return section === undefined ? [] : [[...path, name], ...listSections(section, [...path, name])];
  });
}

/** The names of the settings that are paths, such as `folder`, `password-file` and `tls-cert`. */
const pathName = /^(folder|(.+-)?file|(tls-)?(ca|cert|key))$/;

function* walk(schema: ConfigSchema, path: readonly string[], prefix: string): Generator<Setting> {
  for (const [name, type] of Object.entries(schema.shape)) {
    const here = [...path, name];
    const inner = unwrap(type as z.ZodType);
    if (inner instanceof z.ZodObject) yield* walk(inner, here, prefix);
    else {
      yield {
        key: here.join('.'),
        path: here,
        variable: [prefix, ...here.map(toVariablePart)].join('_'),
        secret: isSecret(type as z.ZodType),
        isBoolean: inner instanceof z.ZodBoolean,
        shrinks: type instanceof z.ZodDefault ? shrinkingDefaults.get(type.unwrap() as z.ZodType) : undefined,
        parse: (value) =>
          parseValue(inner, typeof value === 'string' && pathName.test(name) ? expandHome(value) : value),
      };
    }
  }
}

function toVariablePart(name: string): string {
  return name
    .replace(/([a-z0-9])([A-Z])/g, '$1_$2')
    .replaceAll('-', '_')
    .toUpperCase();
}

/** Removes wrappers such as `default` and `optional`. */
function unwrap(type: z.ZodType): z.ZodType {
  const inner = innerOf(type);
  return inner === undefined ? type : unwrap(inner);
}

function innerOf(type: z.ZodType): z.ZodType | undefined {
  if (type instanceof z.ZodPipe) return type.def.in as z.ZodType;
  const def = type.def as { innerType?: z.ZodType };
  return def.innerType;
}

function isSecret(type: z.ZodType): boolean {
  for (let inner: z.ZodType | undefined = type; inner !== undefined; inner = innerOf(inner)) {
    if (inner.meta()?.['secret'] === true) return true;
  }
  return false;
}

const booleans = new Map([
  ...['true', 'yes', 'on', '1'].map((word) => [word, true] as const),
  ...['false', 'no', 'off', '0'].map((word) => [word, false] as const),
]);

function parseValue(type: z.ZodType, value: unknown): unknown {
  if (type instanceof z.ZodArray && Array.isArray(value))
    return value.map((item) => parseValue(unwrap(type.element as z.ZodType), item));
  return typeof value === 'string' ? parseText(type, value) : value;
}

function parseText(type: z.ZodType, text: string): unknown {
  if (type instanceof z.ZodNumber)
    return /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text.trim()) ? Number(text) : text;
  if (type instanceof z.ZodBoolean) return booleans.get(text.trim().toLowerCase()) ?? text;
  if (type instanceof z.ZodEnum) return type.options.find((option) => option === text.trim().toLowerCase()) ?? text;
  if (type instanceof z.ZodArray && !text.trimStart().startsWith('[')) return parseList(type, text);
  if (type instanceof z.ZodArray || type instanceof z.ZodRecord) return parseYamlText(text);
  return text;
}

/** Parses `a, b, c`. An empty string is an empty list. */
function parseList(type: z.ZodArray, text: string): unknown {
  const element = unwrap(type.element as z.ZodType);
  if (text.trim() === '') return [];
  return text.split(',').map((part) => parseText(element, part.trim()));
}

function parseYamlText(text: string): unknown {
  try {
    return parseYaml(text) as unknown;
  } catch {
    // The schema refuses the text, and names the setting and where it came from.
    return text;
  }
}
