/** Checks the options that stand for a queue's settings, and converts them to topic settings, by the table in `queue-options.ts`. */
import { DomainError } from '@fleetmq/shared';
import { invalid } from '../options/call-bounds.ts';
import { checkOptions, is, type Rule, show } from '../options/check-options.ts';
import { objectRule, toSettings } from './arguments.ts';
import type { QueueOption, RateLimit } from './queue-option-types.ts';
import { type QueueOptionName, queueOptions } from './queue-options.ts';
import type { ConfigureQueueOptions } from './queue-types.ts';
import { wholeRule } from './queue-wire.ts';

const rateRule = is.rule('{ max, perMs } with whole numbers above 0', (value) => {
  const { max, perMs } = value as RateLimit;
  return [max, perMs].every(is.integer(1, Number.MAX_SAFE_INTEGER).accepts);
});

const typeRules = {
  number: wholeRule,
  rate: rateRule,
  topic: is.rule("a topic's name", (value) => typeof value === 'string'),
};

function ruleOf({ type, choices = [], takesFalse, defaultValue }: QueueOption): Rule {
  const rule = type === 'choice' ? is.oneOf(...choices) : typeRules[type];
  if (!takesFalse) return rule;
  const isOff = (value: unknown): boolean => value === false || (value === -1 && defaultValue === '-1');
  return is.rule(`${rule.expected}, or false`, (value) => isOff(value) || rule.accepts(value));
}

export const settingRules = {
  ...(Object.fromEntries(queueOptions.map((option) => [option.name, ruleOf(option)])) as Record<QueueOptionName, Rule>),
  config: objectRule,
};

/** The topic settings that the options stand for. */
export function configOf(options: ConfigureQueueOptions): Record<string, string> {
  checkOptions('rateLimit', options.rateLimit || {}, { max: is.anything, perMs: is.anything }, invalid);
  const config = toSettings(options.config);
  for (const option of queueOptions) {
    for (const [name, value] of settingsOf(option, options[option.name])) {
      if (name in config)
        throw new DomainError('INVALID_REQUEST', `${option.name} and the setting ${show(name)} are both given`);
      config[name] = String(value);
    }
  }
  return config;
}

function settingsOf({ setting, defaultValue, per }: QueueOption, value: unknown): [name: string, value: unknown][] {
  if (value === undefined) return [];
  if (value === false) return [[setting, defaultValue]];
  if (per === undefined) return [[setting, value]];
  const { max, perMs } = value as RateLimit;
  return [
    [setting, max],
    [per, perMs],
  ];
}
