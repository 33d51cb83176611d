/**
 * Validates what callers pass to the client, who may be writing plain JavaScript. An invalid option is refused with its
 * name, and one that is `undefined` or `null` counts as absent.
 * A key that the call does not know is refused too, because ignoring it would hide a mistake.
 */
import { DomainError, type ErrorName, isWellFormed } from '@fleetmq/shared';
import { similarName } from './similar-names.ts';

export interface Rule {
  /** Completes the message "x is 3, expected ...". */
  readonly expected: string;
  accepts(value: unknown): boolean;
  /** Keeps a refused value out of the message. */
  readonly isSecret?: boolean;
}

/** One rule for each option, so that the compiler reports an option without one. */
export type Rules<Options> = { readonly [Name in keyof Options]-?: Rule };

export interface CheckSettings {
  /** Default `INVALID_CONFIG`. */
  readonly code?: ErrorName;
  /** What to do instead, for unknown keys that callers are likely to try. */
  readonly hints?: Readonly<Record<string, string>>;
  /** Follows the list of the options, if an unknown key resembles none. */
  readonly note?: string;
}

/** The longest delay that a platform timer accepts. */
export const timerMsMax: number = 2 ** 31 - 1;

function rule(expected: string, accepts: (value: unknown) => boolean): Rule {
  return { expected, accepts };
}

function isWithin(value: unknown, min: number, max: number): boolean {
  return typeof value === 'number' && value >= min && value <= max;
}

function hasMethods(value: unknown, names: readonly string[]): boolean {
  return names.every((name) => typeof (value as Record<string, unknown> | undefined)?.[name] === 'function');
}

export const is = {
  rule,
  /** For an option that other code validates. */
  anything: rule('anything', () => true),
  boolean: rule('true or false', (value) => typeof value === 'boolean'),
  /** UTF-8 cannot represent a lone surrogate. */
  string: rule('a well-formed string', (value) => typeof value === 'string' && isWellFormed(value)),
  function: rule('a function', (value) => typeof value === 'function'),
  signal: rule('an AbortSignal', (value) => hasMethods(value, ['addEventListener', 'removeEventListener'])),
  /** An object is recognized by its methods, because `instanceof` fails across realms. */
  objectWith: (expected: string, ...methods: string[]): Rule => rule(expected, (value) => hasMethods(value, methods)),
  number: (min: number, max: number = timerMsMax): Rule =>
    rule(`${min} to ${max}`, (value) => isWithin(value, min, max)),
  integer: (min: number, max: number): Rule =>
    rule(`a whole number from ${min} to ${max}`, (value) => Number.isInteger(value) && isWithin(value, min, max)),
  oneOf: (...words: string[]): Rule => rule(words.join(' or '), (value) => words.includes(value as string)),
  secret: (rule: Rule): Rule => ({ ...rule, isSecret: true }),
  listOf: (item: Rule): Rule =>
    rule(`a list, each item ${item.expected}`, (value) => Array.isArray(value) && [...value].every(item.accepts)),
};

export const wholeNumber: Rule = /* @__PURE__ */ rule(
  'a whole number, 0 or more',
  (value) => Number.isSafeInteger(value) && (value as number) >= 0,
);

/** Throws unless the value, which is required, follows the rule. */
export function checkValue(name: string, value: unknown, rule: Rule, code: ErrorName = 'INVALID_CONFIG'): void {
  if (rule.accepts(value)) return;
  const isHarmless = rule.isSecret !== true || value === undefined || value === null || value === '';
  throw new DomainError(code, `${name} is ${isHarmless ? show(value) : 'invalid'}, expected ${rule.expected}`);
}

/**
 * Returns a copy of `options` that holds only the known options that are present. Throws for an unknown key, and for a
 * value that breaks its rule. `call` names the caller's call in messages, as in `producer()`.
 */
export function checkOptions<Options extends object>(
  call: string,
  options: Options,
  rules: NoInfer<Rules<Options>>,
  settings: CheckSettings = {},
): Options {
  return checkOptionsTersely(call, options, rules, settings, (key) => adviceFor(key, Object.keys(rules), settings));
}

/** `checkOptions` for the page's client. Without `advise`, which says what to do about an unknown key, it needs far less code. */
export function checkOptionsTersely<Options extends object>(
  call: string,
  options: Options,
  rules: NoInfer<Rules<Options>>,
  settings: Pick<CheckSettings, 'code'> = {},
  advise?: (key: string) => string | undefined,
): Options {
  requireObject(call, options, settings);
  const names = Object.keys(rules);
  const unknown = Object.keys(options).find((key) => !names.includes(key));
  if (unknown !== undefined) {
    const advice = advise?.(unknown) ?? `expected one of ${names.join(', ')}`;
    throw new DomainError(settings.code ?? 'INVALID_CONFIG', `${call} does not accept ${show(unknown)}: ${advice}`);
  }
  const checked: Record<string, unknown> = {};
  for (const [name, rule] of Object.entries<Rule>(rules)) {
    const value = (options as Record<string, unknown>)[name];
    if (value === undefined || value === null) continue;
    checkValue(name, value, rule, settings.code);
    checked[name] = value;
  }
  return checked as Options;
}

export function requireObject(call: string, options: unknown, { code = 'INVALID_CONFIG' }: CheckSettings): void {
  if (typeof options !== 'object' || options === null || Symbol.iterator in options || 'then' in options)
    throw new DomainError(code, `${call} was given ${show(options)}, expected an object`);
}

/** For a call without options. */
export function checkNoOptions(call: string, given: unknown): void {
  checkOptions(call, given ?? {}, {}, { code: 'INVALID_REQUEST' });
}

function adviceFor(key: string, names: readonly string[], { hints = {}, note = '' }: CheckSettings): string {
  if (Object.hasOwn(hints, key)) return hints[key] as string;
  if (names.length === 0) return 'it has no options';
  const similar = similarName(key, names);
  return similar === undefined ? `expected one of ${names.join(', ')}${note}` : `did you mean ${similar}?`;
}

/** Whether it was written as a literal, in any realm, or has no prototype. */
export function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

/** A caller's value as it appears in a message: short, on one line, and with its type evident. */
export function show(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value.length > 300 ? `${value.slice(0, 300)}...` : value);
  if (typeof value === 'bigint') return `${value}n`;
  if (typeof value === 'function') return 'a function';
  if (typeof value !== 'object' || value === null) return String(value);
  if (Array.isArray(value)) {
    const items = value.slice(0, 5).map((item) => (Array.isArray(item) ? '[...]' : show(item)));
    return `[${items.join(', ')}${value.length > 5 ? ', ...' : ''}]`;
  }
  const type = Object.prototype.toString.call(value).slice('[object '.length, -1);
  return type === 'Object' ? 'an object' : `${/^[AEIO]/.test(type) ? 'an' : 'a'} ${type}`;
}
