/**
 * Validates what callers pass to the client, who may be writing plain JavaScript. Every option is either used or refused
 * with its name. An option that is `undefined` or `null` counts as absent.
 *
 * TypeScript lets a caller pass an object that extends the declared type. A call therefore lists, in `shared`, the keys of
 * the client's own types that extend its options. An instance of a class may have any other members, except misspellings.
 */
import { DomainError, type ErrorName } from '@fleetmq/shared';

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
  /** Keys that are accepted and dropped, because they are meant for another call that gets the same object. */
  readonly shared?: readonly string[];
  /** What to do instead, for unknown keys that callers are likely to try. */
  readonly hints?: Readonly<Record<string, string>>;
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
  string: rule('a well-formed string', (value) => typeof value === 'string' && value.isWellFormed()),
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
  checkKeys(call, options, Object.keys(rules), settings);
  const checked: Record<string, unknown> = {};
  for (const [name, rule] of Object.entries<Rule>(rules)) {
    const value = (options as Record<string, unknown>)[name];
    if (value === undefined || value === null) continue;
    checkValue(name, value, rule, settings.code);
    checked[name] = value;
  }
  return checked as Options;
}

function checkKeys(call: string, options: unknown, known: readonly string[], settings: CheckSettings): void {
  const { code = 'INVALID_CONFIG', shared = [], hints = {} } = settings;
  if (typeof options !== 'object' || options === null || Symbol.iterator in options || 'then' in options) {
    throw new DomainError(code, `${call} was given ${show(options)}, expected an object`);
  }
  for (const [key, value] of Object.entries(options)) {
    if (value === undefined || value === null || known.includes(key) || shared.includes(key)) continue;
    if (!isPlainObject(options) && !known.map(simplify).includes(simplify(key))) continue;
    const similar = known.find((name) => isSimilar(key, name));
    const guess = similar === undefined ? `it accepts ${known.join(', ')}` : `did you mean ${similar}?`;
    const advice = Object.hasOwn(hints, key) ? hints[key] : guess;
    throw new DomainError(code, `${call} does not accept ${show(key)}: ${advice}`);
  }
}

/** Whether it was written as a literal, in any realm, or has no prototype. */
export function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

function simplify(name: string): string {
  return name.toLowerCase().replace(/[^a-z]|s$/g, '');
}

/** Whether two names differ only in a few letters at one place, as `linger` or `lingreMs` and `lingerMs` do. */
function isSimilar(key: string, name: string): boolean {
  const [a, b] = [simplify(key), simplify(name)];
  const shorter = Math.min(a.length, b.length);
  let start = 0;
  while (start < shorter && a[start] === b[start]) start++;
  let end = 0;
  while (start + end < shorter && a.at(-1 - end) === b.at(-1 - end)) end++;
  const different = Math.max(a.length, b.length) - start - end;
  return different <= 3 && different < start + end;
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
