/**
 * Loads a service's configuration once, at startup: defaults < YAML file < environment < flags. The Zod schema defines types,
 * ranges and defaults; this file picks the value that wins and records its origin. An unknown key is an error in every source,
 * because a misspelled setting that is silently ignored tends to be discovered during an outage.
 * All problems are reported together in one INVALID_CONFIG. No other code reads the environment.
 */
import { DomainError } from '@fleetmq/shared';
import { z } from 'zod';
import { formatMemoryLimit, scaleToMemory } from '../host/memory-limit.ts';
import { idleBytes } from '../host/process-budget.ts';
import { readFileSource } from './config-file.ts';
import { type ConfigSchema, listSections, listSettings, type Setting } from './config-schema.ts';
import { type Found, type Origin, readEnvironmentSource, readFlagSource } from './config-sources.ts';
import { statedLimitOf } from './memory-settings.ts';

const PREFIX = 'FLEETMQ';

export interface ConfigInputs<Schema extends ConfigSchema> {
  readonly schema: Schema;
  /** Path of the YAML file; no directory is searched for a default one. */
  readonly file?: string | undefined;
  /** Default empty; `main.ts` passes `process.env`. Only `FLEETMQ_*` is looked at. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
  /** `--section.key=value`, without the program's own name. */
  readonly flags?: readonly string[];
  /** Variables that begin with `FLEETMQ_` and belong to other programs. */
  readonly ignoredVariables?: readonly string[];
  /** Lowers the defaults of large buffers, unless `memory.limit-bytes` states another limit. Default: no limit. */
  readonly memoryLimitBytes?: number | undefined;
}

export interface LoadedConfig<Config> {
  readonly config: Config;
  /** Where each setting's value came from, by key (`listen.clientPort`). */
  readonly origins: ReadonlyMap<string, Origin>;
  readonly settings: readonly Setting[];
}

/** Throws INVALID_CONFIG with one line per problem, giving the key, the value, its origin and what is allowed. */
export function loadConfig<Schema extends ConfigSchema>(inputs: ConfigInputs<Schema>): LoadedConfig<z.output<Schema>> {
  const settings = listSettings(inputs.schema, PREFIX);
  const sources = [
    inputs.file === undefined ? { found: [], problems: [] } : readFileSource(inputs.file, settings),
    readEnvironmentSource(inputs.environment ?? {}, settings, {
      prefix: PREFIX,
      ignored: inputs.ignoredVariables ?? [],
    }),
    readFlagSource(inputs.flags ?? [], settings),
  ];
  const problems = sources.flatMap((source) => source.problems);
  const winners = new Map(sources.flatMap((source) => source.found).map((found) => [found.setting.key, found]));
  const parsed = inputs.schema.safeParse(nest(inputs.schema, winners));
  if (!parsed.success) problems.push(...parsed.error.issues.map((issue) => describeIssue(issue, settings, winners)));
  if (!parsed.success || problems.length > 0) throw new DomainError('INVALID_CONFIG', problems.join('\n'));
  const fallback: Origin = { kind: 'default', place: '' };
  const origins = new Map(settings.map(({ key }) => [key, winners.get(key)?.origin ?? fallback]));
  const limitBytes = statedLimitOf(parsed.data) ?? inputs.memoryLimitBytes;
  if (limitBytes !== undefined) shrinkDefaults(parsed.data, origins, settings, limitBytes);
  return { config: parsed.data, origins, settings };
}

/** Formats the effective configuration as `key = value  # origin` lines, with secrets hidden. */
export function formatConfig(loaded: LoadedConfig<unknown>): string {
  const rows = loaded.settings.map(({ key, path, secret }) => {
    const value = valueAt(loaded.config, path);
    const shown = value === undefined ? '(none)' : secret ? '(secret)' : JSON.stringify(value);
    return { text: `${key} = ${shown}`, origin: formatOrigin(loaded.origins.get(key)) };
  });
  const width = Math.min(60, Math.max(0, ...rows.map((row) => row.text.length)));
  return rows.map(({ text, origin }) => `${text.padEnd(width)}  # ${origin}`).join('\n');
}

/** JSON Schema (2020-12) of the configuration file, for editors and documents. */
export function configJsonSchema(schema: ConfigSchema): unknown {
  return z.toJSONSchema(schema, {
    io: 'input',
    unrepresentable: 'any',
    // Zod omits the default of a setting that converts its input, although ours are valid input too.
    override({ zodSchema, jsonSchema }) {
      if (zodSchema instanceof z.ZodDefault) jsonSchema.default = zodSchema.def.defaultValue;
    },
  });
}

/** Lowers the defaults in `config` to fit the limit, and records that in `origins`. */
function shrinkDefaults(
  config: Record<string, unknown>,
  origins: Map<string, Origin>,
  settings: readonly Setting[],
  limitBytes: number,
): void {
  const isSet = (key: string): boolean => (origins.get(key)?.kind ?? 'default') !== 'default';
  for (const { key, path, shrinks } of settings) {
    if (shrinks === undefined || isSet(key) || limitBytes >= shrinks.fullFromBytes) continue;
    const { full, floor, holds, fullFromBytes } = shrinks;
    const held = holds !== undefined && isSet(holds) ? Number(valueAt(config, holds.split('.'))) : 0;
    const scaled = Number.isFinite(fullFromBytes)
      ? Math.floor((full * (limitBytes - idleBytes)) / (fullFromBytes - idleBytes))
      : scaleToMemory(full, floor, limitBytes);
    const value = Math.max(scaled, floor, 2 * held);
    if (value >= full) continue;
    put(config, path, value);
    origins.set(key, { kind: 'default', place: `for a ${formatMemoryLimit(limitBytes)}` });
  }
}

function nest(schema: ConfigSchema, winners: ReadonlyMap<string, Found>): unknown {
  const root: Record<string, unknown> = {};
  for (const section of listSections(schema)) put(root, section, {});
  for (const { setting, value } of winners.values()) put(root, setting.path, value);
  return root;
}

function put(root: Record<string, unknown>, path: readonly string[], value: unknown): void {
  let target = root;
  for (const name of path.slice(0, -1)) {
    target[name] ??= {};
    target = target[name] as Record<string, unknown>;
  }
  target[path[path.length - 1] as string] = value;
}

export function valueAt(root: unknown, path: readonly PropertyKey[]): unknown {
  let value = root;
  for (const name of path) value = (value as Record<PropertyKey, unknown> | undefined)?.[name];
  return value;
}

function describeIssue(
  issue: z.core.$ZodIssue,
  settings: readonly Setting[],
  winners: ReadonlyMap<string, Found>,
): string {
  const setting = settings.find(({ path }) => path.every((name, depth) => issue.path[depth] === name));
  if (setting === undefined) return `${issue.path.join('.') || 'the configuration'}: ${issue.message}`;
  const winner = winners.get(setting.key);
  if (winner === undefined) {
    const choices = issue.code === 'invalid_value' ? ` (expected one of ${issue.values.join(', ')})` : '';
    return `${setting.key} has no value${choices}: set it with --${setting.key}, with ${setting.variable} or in the config file`;
  }
  const shown = setting.secret ? '(secret)' : JSON.stringify(winner.value).replace(/^"(-?\d+)"$/, '$1');
  return `${issue.path.join('.')} = ${shown} (${formatOrigin(winner.origin)}): ${issue.message}`;
}

function formatOrigin(origin: Origin | undefined): string {
  if (origin === undefined || origin.place === '') return 'default';
  return `${origin.kind} ${origin.place}`;
}
