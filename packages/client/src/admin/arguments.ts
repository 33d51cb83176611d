/**
 * Validation rules for the arguments of admin calls. The client checks types, and the cluster checks limits and state.
 */
import { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument } from '../options/call-bounds.ts';
import { type CheckMode, checkOptions, is, type Rules, show } from '../options/check-options.ts';
import type { PartitionRef } from '../rpc/offsets.ts';
import type { ConfigChanges, CreateTopicOptions } from './types.ts';

const uint32Max = 2 ** 32 - 1;

export const idRule = is.integer(0, uint32Max);
/** Zero means "default" on the wire, so a caller's zero would be replaced silently. */
export const countRule = is.integer(1, uint32Max);
export const throttleRule = is.integer(0, Number.MAX_SAFE_INTEGER);
/** Offsets in protobuf results are bigints. */
export const offsetRule = is.rule('an offset', (value) => typeof value === 'bigint' || Number.isInteger(value));
export const objectRule = is.rule('an object', (value) => Object.prototype.toString.call(value) === '[object Object]');

export const createTopicRules: Rules<Omit<CreateTopicOptions, keyof CallBounds>> = {
  partitions: countRule,
  replicationFactor: countRule,
  config: objectRule,
  assignments: is.listOf(is.listOf(idRule)),
  validateOnly: is.boolean,
  ifNotExists: is.boolean,
};

const settingRule = is.rule(
  'a string',
  (value) => is.string.accepts(value) || Number.isFinite(value) || ['boolean', 'bigint'].includes(typeof value),
);

/** Converts numbers and booleans, which JavaScript callers pass, to the strings that the cluster expects. */
export function toSettings(settings: Readonly<Record<string, string>> = {}): Record<string, string> {
  const entries = Object.entries(settings);
  for (const [name, value] of entries) checkArgument(`setting ${name}`, value, settingRule);
  return Object.fromEntries(entries.map(([name, value]) => [name, String(value)]));
}

export function checkChanges(
  mode: CheckMode,
  call: string,
  changes: ConfigChanges,
): { set: Record<string, string>; remove: string[] } {
  const rules = { set: objectRule, remove: is.listOf(is.string) };
  const { set, remove = [] } = checkOptions(mode, call, changes, rules, { code: 'INVALID_REQUEST' });
  const setting = Object.keys(changes).find((key) => key.includes('.'));
  if (setting !== undefined) {
    throw new DomainError('INVALID_REQUEST', `${call} does not accept ${show(setting)}: put settings in { set }`);
  }
  return { set: toSettings(set), remove: [...remove] };
}

/** Checks a list of partitions, each with further fields that follow `rules`. */
export function checkPartitions<Entry extends PartitionRef>(
  mode: CheckMode,
  call: string,
  entries: readonly Entry[],
  rules: NoInfer<Rules<Omit<Entry, keyof PartitionRef>>>,
): Entry[] {
  checkArgument('partitions', entries, is.rule('a list of { topic, partition }', Array.isArray));
  const allRules = { topic: is.anything, partition: is.anything, ...rules } as Rules<Entry>;
  return Array.from(entries, (entry) => {
    const checked = checkOptions(mode, call, entry, allRules, { code: 'INVALID_REQUEST' });
    checkArgument('topic', checked.topic, is.string);
    checkArgument('partition', checked.partition, idRule);
    return checked;
  });
}
