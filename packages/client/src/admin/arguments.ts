/**
 * Validation rules for the arguments of admin calls. The client checks types, and the cluster checks limits and state.
 */
import { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument } from '../options/call-bounds.ts';
import { checkOptions, is, type Rules } from '../options/check-options.ts';
import type { PartitionRef } from '../rpc/offsets.ts';
import type { ConfigureTopicOptions, CreateTopicOptions } from './types.ts';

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

export const configureRules: Rules<Omit<ConfigureTopicOptions, keyof CallBounds>> = {
  config: objectRule,
  remove: is.listOf(is.string),
  validateOnly: is.boolean,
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

/** Returns the advice for settings that are given outside `config`. */
export function settingHints(options: unknown): Record<string, string> {
  const misplaced = Object.keys(Object(options)).filter((key) => key === 'set' || key.includes('.'));
  return Object.fromEntries(misplaced.map((key) => [key, 'put settings in { config }']));
}

/** If a `validateOnly` in a further argument were ignored, the call would make the change. */
export function refuseExtra(call: string, extra: unknown): void {
  if (extra !== undefined)
    throw new DomainError('INVALID_REQUEST', `${call} takes the settings and all other options in one object`);
}

export function toWireChanges({ config, remove = [], validateOnly = false }: ConfigureTopicOptions): {
  set: Record<string, string>;
  remove: string[];
  validateOnly: boolean;
} {
  return { set: toSettings(config), remove: [...remove], validateOnly };
}

/** Keeps only the fields that name each partition, so that records and results can be passed as partitions. */
export function partitionRefsOf(call: string, entries: readonly PartitionRef[]): PartitionRef[] {
  const refOf = (entry: PartitionRef): PartitionRef => ({ topic: entry?.topic, partition: entry?.partition });
  return checkPartitions(call, Array.isArray(entries) ? Array.from(entries, refOf) : entries, {});
}

/** Checks a list of partitions, each with further fields that follow `rules`. */
export function checkPartitions<Entry extends PartitionRef>(
  call: string,
  entries: readonly Entry[],
  rules: NoInfer<Rules<Omit<Entry, keyof PartitionRef>>>,
): Entry[] {
  checkArgument('partitions', entries, is.rule('a list of { topic, partition }', Array.isArray));
  const allRules = { topic: is.anything, partition: is.anything, ...rules } as Rules<Entry>;
  return Array.from(entries, (entry) => {
    const checked = checkOptions(call, entry, allRules, { code: 'INVALID_REQUEST' });
    checkArgument('topic', checked.topic, is.string);
    checkArgument('partition', checked.partition, idRule);
    return checked;
  });
}
