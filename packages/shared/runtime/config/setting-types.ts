/**
 * The types that services build their configuration from. Each accepts its value as people write it (`10s`, `64 MiB`,
 * `10,000`, a list or comma-separated text) and yields the plain number or list that the code uses.
 */
import { isDomainError, parseBytes, parseBytesPerSecond, parseCount, parseMilliseconds } from '@fleetmq/shared';
import { z } from 'zod';

/** Inclusive limits, in the notation of the setting. Without `max`, any safe integer is allowed. */
interface Range {
  readonly min: string | number;
  readonly max?: string | number;
}

function quantity(parse: (text: string) => number) {
  const convert = (value: unknown, context: z.RefinementCtx): unknown => {
    if (typeof value !== 'string') return value;
    // YAML's hexadecimal and octal integers.
    if (/^0(x[\da-f]+|o[0-7]+)$/i.test(value)) return Number(value);
    try {
      return parse(value);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      context.addIssue(error.message);
      return z.NEVER;
    }
  };
  return ({ min, max }: Range) => {
    const range = max === undefined ? `must be at least ${min}` : `must be between ${min} and ${max}`;
    const number = z
      .int()
      .min(parse(String(min)), range)
      .max(parse(String(max ?? Number.MAX_SAFE_INTEGER)), range);
    return z.preprocess(convert, number).meta({ type: ['integer', 'string'] });
  };
}

interface Default {
  readonly default: string | number;
  /** Makes the default shrink under a memory limit, at most to this value. */
  readonly shrinksTo?: string | number;
  /**
   * The memory limit that the full default needs, for a setting that refuses requests instead of slowing them. Below it, the
   * default is proportional to the memory that an idle service leaves free.
   */
  readonly fullFrom?: string;
  /** The key of a setting that must fit in this one. If that is set, this default shrinks at most to twice its value. */
  readonly holds?: string;
}

export interface ShrinkingDefault {
  readonly full: number;
  readonly floor: number;
  readonly fullFromBytes: number;
  readonly holds: string | undefined;
}

/**
 * The settings that have `shrinksTo`. Zod's own metadata would appear in the JSON Schema. The key is the type inside the
 * default, because `describe` replaces the outer one with a copy.
 */
export const shrinkingDefaults = new WeakMap<z.ZodType, ShrinkingDefault>();

function withDefault(parse: (text: string) => number) {
  return ({ shrinksTo, fullFrom, holds, ...options }: Range & Default) => {
    const full = parse(String(options.default));
    const type = quantity(parse)(options).default(full);
    if (shrinksTo === undefined) return type;
    const fullFromBytes = fullFrom === undefined ? Number.POSITIVE_INFINITY : parseBytes(fullFrom);
    shrinkingDefaults.set(type.unwrap(), { full, floor: parse(String(shrinksTo)), fullFromBytes, holds });
    return type;
  };
}

/** Splits at commas and white space. The brackets and quotes of a JSON or YAML list may surround the items. */
function splitList(value: unknown): unknown {
  if (Array.isArray(value)) return value.flatMap((item) => (typeof item === 'string' ? splitList(item) : [item]));
  if (typeof value !== 'string') return value;
  const items = value.replace(/^\s*\[(.*)\]\s*$/s, '$1').split(/[\s,]+/);
  return items.map((item) => item.replace(/^(["'])(.*)\1$/, '$2')).filter((item) => item !== '');
}

const listType = { type: ['array', 'string'], items: { type: 'string' } };

/** `http://host:port/` means `host:port`. Only `security.tls` decides whether nodes use TLS with each other. */
function joinAddresses(value: unknown): unknown {
  const items = splitList(value);
  if (!Array.isArray(items) || items.some((item) => typeof item !== 'string')) return value;
  return items.map((item: string) => item.replace(/^(\d+@)?http:\/\/(.*?)\/?$/i, '$1$2')).join(',');
}

const addressAdvice = 'expected a list of addresses, such as host:port,host:port';

export const setting = {
  /** Yields milliseconds. The key must end in `ms`, because a plain number is accepted. */
  duration: withDefault(parseMilliseconds),
  /** Yields bytes. The key must have the word `bytes`, for the same reason. */
  size: withDefault(parseBytes),
  /** Yields bytes per second. */
  rate: withDefault(parseBytesPerSecond),
  count: withDefault(parseCount),
  nodeId: quantity(parseCount)({ min: 1, max: 2 ** 31 - 1 }),
  host: z.string().trim().min(1),
  port: quantity(parseCount)({ min: 0, max: 65_535 }),
  list: (item: z.ZodType<string>) => z.preprocess(splitList, z.array(item)).meta(listType),
  /** Yields the addresses joined by commas. */
  addresses: z.preprocess(joinAddresses, z.string(addressAdvice).min(1, addressAdvice)).meta(listType),
};

/** A size without a default. Yields bytes. */
export function optionalSize(range: Range) {
  return quantity(parseBytes)(range).optional();
}

const listeners = {
  client: 'which serves applications',
  internal: 'which serves other nodes',
  ops: 'which serves health checks and metrics',
};

/** The host and port of a listener. It binds to loopback by default. */
export function listenAddress(defaultPort: number, name: keyof typeof listeners = 'client') {
  const listener = `[${name} listener](docs/operating/deployment.md#listeners)`;
  return z.strictObject({
    host: setting.host.default('127.0.0.1').describe(`The address that the ${listener} binds to.`),
    port: setting.port.default(defaultPort).describe(`The port of the ${name} listener, ${listeners[name]}.`),
  });
}
