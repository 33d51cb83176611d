/**
 * Validates what callers pass to the client, who may be writing plain JavaScript. An invalid option is refused with its
 * name, and one that is `undefined` or `null` counts as absent.
 *
 * An object may also hold the application's own keys, or options for another call. Those are ignored, unless a key is
 * evidently a mistake for an option that is absent (`mistaken-keys.ts`), or evidently asks for something that the call
 * cannot do (`demands.ts`). A key that may be either gets a warning. A strict client refuses them all.
 */
import { DomainError, type ErrorName } from '@fleetmq/shared';
import { isWellFormed } from '@fleetmq/shared/internal';
import { type DemandSettings, findDemands } from './demands.ts';
import { warnOfIgnored } from './ignored-keys.ts';
import { resemblanceOf } from './mistaken-keys.ts';

export interface Rule {
  /** Completes the message "x is 3, expected ...". */
  readonly expected: string;
  accepts(value: unknown): boolean;
  /** Keeps a refused value out of the message. */
  readonly isSecret?: boolean;
}

/** One rule for each option, so that the compiler reports an option without one. */
export type Rules<Options> = { readonly [Name in keyof Options]-?: Rule };

/** How a client treats the keys that a call does not know or is not given. The dependencies of its parts extend this. */
export interface CheckMode {
  /** See `ClientOptions.strict`. */
  readonly isStrict?: boolean | undefined;
  /** See `ClientOptions.defaults`. They are applied after the check, because a default would hide a misspelling of its option. */
  readonly defaults?: { readonly groupFrom: 'earliest'; readonly waitsThroughOutages: boolean } | undefined;
}

/** For calls that have no client, and for objects that are data rather than options. */
export const lenient: CheckMode = {};

export interface CheckSettings {
  /** Default `INVALID_CONFIG`. */
  readonly code?: ErrorName;
  /** Keys that a lenient client ignores although they resemble an option. */
  readonly shared?: readonly string[];
  /**
   * Keys that are refused unless they are false, because ignoring them gives a wrong result, with what to do instead.
   */
  readonly hints?: Readonly<Record<string, string>>;
  /** Like `hints`, for keys that a release has accepted. They are ignored with a warning. */
  readonly warnings?: Readonly<Record<string, string>>;
  /**
   * Options whose names were free for the application's own keys in a release. A value that breaks the rule, or a key
   * that resembles the name, is ignored with a warning.
   */
  readonly added?: readonly string[];
  /** Options that have a rule only when they are given, and that a strict client's advice should still name. */
  readonly otherNames?: readonly string[];
  /** Follows a strict client's list of the options, if an unknown key resembles none. */
  readonly note?: string;
  /** Reports the keys that ask for a condition, a transaction, a later start or a time limit. */
  readonly demands?: DemandSettings;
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
 * Returns a copy of `options` that holds only the known options that are present. Throws for a mistaken key, and for a
 * value that breaks its rule. `call` names the caller's call in messages, as in `producer()`.
 */
export function checkOptions<Options extends object>(
  mode: CheckMode,
  call: string,
  options: Options,
  rules: NoInfer<Rules<Options>>,
  settings: CheckSettings = {},
): Options {
  if (mode.isStrict) return checkStrictly(call, options, rules, settings, (key) => adviceFor(key, rules, settings));
  requireObject(call, options, settings);
  checkKeys(call, options, rules, settings);
  const checked: Record<string, unknown> = {};
  for (const [name, rule] of Object.entries<Rule>(rules)) {
    const value = (options as Record<string, unknown>)[name];
    if (value === undefined || value === null) continue;
    if (settings.added?.includes(name) && !rule.accepts(value)) {
      warnOfIgnored(call, name, `expected ${rule.expected}`);
      continue;
    }
    checkValue(name, value, rule, settings.code);
    checked[name] = value;
  }
  return checked as Options;
}

/** `checkOptions` in strict mode. Without `advise`, which says what to do about an unknown key, it needs far less code. */
export function checkStrictly<Options extends object>(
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

/** A strict client's check for an object that a lenient one takes as it is. Mistakes are INVALID_REQUEST. */
export function checkIfStrict<Options extends object>(
  mode: CheckMode,
  call: string,
  options: Options,
  rules: NoInfer<Rules<Options>>,
): void {
  if (mode.isStrict) checkOptions(mode, call, options, rules, { code: 'INVALID_REQUEST' });
}

/** For a call without options. */
export function checkNoOptions(mode: CheckMode, call: string, given: unknown): void {
  checkIfStrict(mode, call, given ?? {}, {});
}

function adviceFor(key: string, rules: object, { hints, warnings, otherNames = [], note = '' }: CheckSettings): string {
  const hint = new Map(Object.entries({ ...hints, ...warnings })).get(key);
  if (hint !== undefined) return hint;
  const names = [...new Set([...Object.keys(rules), ...otherNames])];
  if (names.length === 0) return 'it has no options';
  const similar = resemblanceOf(key, names)?.option;
  return similar === undefined ? `expected one of ${names.join(', ')}${note}` : `did you mean ${similar}?`;
}

function checkKeys(
  call: string,
  options: object,
  rules: Readonly<Record<string, Rule>>,
  settings: CheckSettings,
): void {
  const { code = 'INVALID_CONFIG', shared = [], hints = {}, warnings = {}, added = [], demands } = settings;
  const isAbsent = (name: string): boolean => ((options as Record<string, unknown>)[name] ?? undefined) === undefined;
  const refusal = (key: string, advice: string | undefined): DomainError =>
    new DomainError(code, `${call} does not accept ${show(key)}: ${advice}`);
  const unknown = Object.keys(options).filter((key) => !Object.hasOwn(rules, key) && !shared.includes(key));
  if (unknown.length === 0) return;
  for (const key of unknown) {
    if (Object.hasOwn(warnings, key) && Object.getOwnPropertyDescriptor(options, key)?.value !== undefined) {
      warnOfIgnored(call, key, warnings[key] as string);
    }
    const similar = resemblanceOf(key, Object.keys(rules));
    const isHinted = Object.hasOwn(hints, key);
    // The application's own properties are not even read, because they may be getters.
    if ((similar === undefined && !isHinted) || isAbsent(key)) continue;
    const value = (options as Record<string, unknown>)[key];
    if (isHinted && value !== false) throw refusal(key, hints[key]);
    if (similar === undefined || !isAbsent(similar.option)) continue;
    if (!similar.isCertain && !rules[similar.option]?.accepts(value)) continue;
    const advice = `did you mean ${similar.option}?`;
    if (!added.includes(similar.option)) throw refusal(key, advice);
    warnOfIgnored(call, key, advice);
  }
  if (demands === undefined) return;
  for (const demand of findDemands(options as Record<string, unknown>, unknown, Object.keys(rules), demands)) {
    if (demand.isRefused) throw refusal(demand.key, demand.advice);
    warnOfIgnored(call, demand.key, demand.advice);
  }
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
