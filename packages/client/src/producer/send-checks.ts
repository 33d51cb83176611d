/** Checks the keys of records and of a send's options. This runs for every record, so a known field costs one lookup. */
import { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { type CheckSettings, checkOptions, is, type Rule, timerMsMax } from '../options/check-options.ts';
import { isForwardedField } from './forwarding.ts';

type KeyCheck = (fields: object) => void;

/** A field's value is checked when the record is encoded. */
const optionRules = {
  key: is.anything,
  headers: is.anything,
  partition: is.anything,
  timestamp: is.anything,
  context: is.anything,
};
const waitRules = {
  timeoutMs: is.rule('a positive number', (value) => typeof value === 'number' && value > 0),
  signal: is.signal,
};
const settings: CheckSettings = {
  code: 'INVALID_REQUEST',
  hints: {
    expectedOffset: "use client.append(), or a table's update()",
    transaction: 'call send() on the transaction that a transactional producer passes to its work',
  },
};

/** Returns a check that refuses every key without a rule, except those that a spread of a received record has added. */
function keyCheckOf(call: string, rules: Readonly<Record<string, Rule>>): KeyCheck {
  const byName = new Map(Object.entries(rules));
  const hasOnlyFields = (fields: object): boolean => {
    for (const name in fields) if (byName.get(name) !== is.anything && !isForwardedField(fields, name)) return false;
    return true;
  };
  return (fields) => {
    if (typeof fields === 'object' && fields !== null && !(Symbol.iterator in fields) && hasOnlyFields(fields)) return;
    const forwarded = Object.keys(Object(fields)).filter((name) => isForwardedField(fields, name));
    const all = { ...rules, ...Object.fromEntries(forwarded.map((name) => [name, is.anything])) };
    checkOptions(call, fields as Record<string, unknown>, all, settings);
  };
}

export const checkRecordKeys: KeyCheck = keyCheckOf('a record', {
  topic: is.anything,
  value: is.anything,
  ...optionRules,
});
/** For the options of `send(topic, value)`. */
export const checkSendKeys: KeyCheck = keyCheckOf('send()', { ...optionRules, ...waitRules });
const checkListKeys: KeyCheck = keyCheckOf('send()', waitRules);

/** Checks the second argument of `send(records)`, which must not have a field, because no record would get it. */
export function checkListOptions(options: unknown): void {
  // As the callback of `map`, `send` is given an index.
  if (typeof options !== 'object' || options === null) return;
  const name = ['key', 'headers', 'partition', 'timestamp'].find((field) => (Object(options)[field] ?? null) !== null);
  if (name !== undefined) {
    throw new DomainError(
      'INVALID_REQUEST',
      `send(records) takes no options for its records: put ${name} in each record`,
    );
  }
  checkListKeys(options);
}

export function hasBounds(options: unknown): options is CallBounds {
  const bounds = options as CallBounds | null | undefined;
  return bounds?.timeoutMs !== undefined || bounds?.signal !== undefined;
}

/** Returns the limits on the wait of a `send`, if it has any. */
export function boundsOf(options: unknown): CallBounds | undefined {
  if (!hasBounds(options)) return undefined;
  const given = { timeoutMs: options.timeoutMs, signal: options.signal };
  const { timeoutMs, signal } = checkOptions('send()', given, waitRules, settings);
  if (timeoutMs === undefined && signal === undefined) return undefined;
  return { timeoutMs: timeoutMs && Math.min(timeoutMs, timerMsMax), signal };
}
