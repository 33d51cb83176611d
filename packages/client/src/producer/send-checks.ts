/**
 * Checks the keys of records and of a send's options. This runs for every record, so a known field costs a comparison
 * and an application's own key one lookup. Mistakes are INVALID_REQUEST.
 */
import { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { dryRunNames } from '../options/call-bounds.ts';
import {
  type CheckMode,
  type CheckSettings,
  checkIfStrict,
  checkOptions,
  is,
  lenient,
  type Rule,
  timerMsMax,
} from '../options/check-options.ts';
import { type DemandSettings, mayDemand, type RefusalTest, refusalTestOf } from '../options/demands.ts';
import { hasWarnedOf, warnOfIgnored } from '../options/ignored-keys.ts';
import { resemblanceOf } from '../options/mistaken-keys.ts';
import { isForwardedField } from './forwarding.ts';

/** `topic` and `value` are known, so that a whole record can serve as options. */
const fieldNames = ['topic', 'value', 'key', 'headers', 'partition', 'timestamp', 'context'];
const fieldRules = Object.fromEntries(fieldNames.map((name) => [name, is.anything]));
const namesMax = 1000;

const advice = {
  condition: "use client.append() with the option expectedOffset, or a table's update()",
  transaction: 'call send() on the transaction that a transactional producer passes to its work',
  timeout: "pass timeoutMs or signal in the call's last argument",
};

/** A `word` is harmless beside an `own` key, and a `suspect` always needs the full check. */
type NameKind = 'shared' | 'own' | 'word' | 'suspect';

export class KeyCheck {
  readonly settings: Required<Pick<CheckSettings, 'code' | 'shared' | 'demands'>>;
  readonly #kinds = new Map<string, NameKind | RefusalTest>();

  constructor(role: DemandSettings['role'], shared: readonly string[]) {
    this.settings = { code: 'INVALID_REQUEST', shared, demands: { role, advice } };
  }

  /** Throws for a key that is evidently a mistake for a field, and reports what a producer cannot do. */
  check(fields: object): void {
    if (typeof fields === 'object' && fields !== null && this.#isHarmless(fields)) return;
    const shared = this.settings.shared.concat('offset' in Object(fields) ? ['timestampMs'] : []);
    checkOptions(lenient, 'the producer', fields as Record<string, unknown>, fieldRules, { ...this.settings, shared });
    for (const name in fields) {
      if (!this.#kinds.has(name) || shared.includes(name) || !hasWarnedOf('the producer', name)) continue;
      // After its warning, a key needs the full check only in an object that may be refused.
      const test = refusalTestOf(name, this.settings.demands.role);
      if (test !== undefined && resemblanceOf(name, fieldNames) === undefined) this.#kinds.set(name, test);
    }
  }

  #isHarmless(fields: object): boolean {
    let hasOwn = false;
    let hasWord = false;
    for (const name in fields) {
      if (name === 'topic' || name === 'value' || name === 'key' || name === 'headers') continue;
      if (name === 'partition' || name === 'timestamp' || name === 'context') continue;
      // It belongs to a consumed record's `toJSON()` or to a receipt, and is not meant as `timestamp`.
      if (name === 'timestampMs' && 'offset' in fields) continue;
      const known = this.#kinds.get(name) ?? this.#learn(name);
      const kind = typeof known === 'function' ? known(fields) : known;
      if (kind === 'suspect' || kind === 'always') return false;
      hasOwn ||= kind === 'own';
      hasWord ||= kind === 'word' || kind === 'alone';
    }
    return (hasOwn || !hasWord) && !(Symbol.iterator in fields);
  }

  #learn(name: string): NameKind {
    const kind = this.#kindOf(name);
    if (this.#kinds.size >= namesMax) this.#kinds.clear();
    this.#kinds.set(name, kind);
    return kind;
  }

  #kindOf(name: string): NameKind {
    const { shared, demands } = this.settings;
    if (shared.includes(name)) return 'shared';
    if (resemblanceOf(name, fieldNames) !== undefined || mayDemand(name, demands.role, true)) return 'suspect';
    return mayDemand(name, demands.role, false) ? 'word' : 'own';
  }
}

export interface SendChecks {
  readonly record: Pick<KeyCheck, 'check'>;
  /** For the options of `send(topic, value)`. */
  readonly options: Pick<KeyCheck, 'check'>;
  /** For the options of `send(records)`. */
  readonly list: Pick<KeyCheck, 'check'>;
  /** For the options of `sendBatch`. */
  readonly batch: CheckSettings;
}

function checksFor(shared: readonly string[]): SendChecks {
  const options = new KeyCheck('write', [...shared, 'timeoutMs', 'signal']);
  return {
    record: new KeyCheck('record', shared),
    options,
    list: { check: (given) => checkOptions(lenient, 'send()', { ...given }, {}, options.settings) },
    batch: {
      shared: [...shared, ...dryRunNames],
      demands: { role: 'write', advice },
    },
  };
}

const plainChecks: SendChecks = checksFor([]);
/** A transaction's own sends already do what these keys ask for. */
const transactionChecks: SendChecks = checksFor([
  'transaction',
  'tx',
  'txn',
  'trx',
  'transactional',
  'transactionalId',
  'atomic',
]);

/** Refuses every key without a rule. A field's value is checked when the record is encoded. */
function strictCheck(call: string, rules: Readonly<Record<string, Rule>>): Pick<KeyCheck, 'check'> {
  const byName = new Map(Object.entries(rules));
  const hasOnlyFields = (fields: object): boolean => {
    for (const name in fields) if (byName.get(name) !== is.anything && !isForwardedField(fields, name)) return false;
    return true;
  };
  return {
    check(fields) {
      if (typeof fields === 'object' && fields !== null && !(Symbol.iterator in fields) && hasOnlyFields(fields))
        return;
      const forwarded = Object.keys(Object(fields)).filter((name) => isForwardedField(fields, name));
      const all = { ...rules, ...Object.fromEntries(forwarded.map((name) => [name, is.anything])) };
      checkIfStrict({ isStrict: true }, call, fields as Record<string, unknown>, all);
    },
  };
}

const waitRules = {
  timeoutMs: is.rule('a positive number', (value) => typeof value === 'number' && value > 0),
  signal: is.signal,
};
const { topic: _topic, value: _value, ...optionRules } = fieldRules;
const strictChecks: SendChecks = {
  record: strictCheck('a record', fieldRules),
  options: strictCheck('send()', { ...optionRules, ...waitRules }),
  list: strictCheck('send()', waitRules),
  batch: {},
};

export function sendChecksOf({ isStrict }: CheckMode, isInTransaction = false): SendChecks {
  if (isStrict) return strictChecks;
  return isInTransaction ? transactionChecks : plainChecks;
}

/** Checks the second argument of `send(records)`, which must not have a field, because no record would get it. */
export function checkListOptions(options: unknown, checks: SendChecks): void {
  // As the callback of `map`, `send` is given an index.
  if (typeof options !== 'object' || options === null) return;
  const name = ['key', 'headers', 'partition', 'timestamp'].find((field) => (Object(options)[field] ?? null) !== null);
  if (name !== undefined) {
    throw new DomainError(
      'INVALID_REQUEST',
      `send(records) takes no options for its records: put ${name} in each record`,
    );
  }
  checks.list.check(options);
}

export function hasBounds(options: unknown): options is CallBounds {
  const bounds = options as CallBounds | null | undefined;
  return bounds?.timeoutMs !== undefined || bounds?.signal !== undefined;
}

/** Returns the limits on the wait of a `send`, if it has any. An invalid value may be the application's own. */
export function boundsOf(mode: CheckMode, options: unknown): CallBounds | undefined {
  if (!hasBounds(options)) return undefined;
  const { timeoutMs, signal } = options;
  checkIfStrict(mode, 'send()', { timeoutMs, signal }, waitRules);
  const hasTimeout = typeof timeoutMs === 'number' && timeoutMs > 0;
  const hasSignal = is.signal.accepts(signal);
  if (!hasTimeout && (timeoutMs ?? 0) !== 0) warnOfIgnored('send()', 'timeoutMs', 'expected a positive number');
  if (!hasSignal && (signal ?? null) !== null) warnOfIgnored('send()', 'signal', `expected ${is.signal.expected}`);
  if (!hasTimeout && !hasSignal) return undefined;
  return {
    timeoutMs: hasTimeout ? Math.min(timeoutMs, timerMsMax) : undefined,
    signal: hasSignal ? signal : undefined,
  };
}
