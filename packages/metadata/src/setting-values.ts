/** Converts one value of a topic setting from the way people write it to its normal form, or refuses it with INVALID_CONFIG. */
import {
  DomainError,
  isDomainError,
  isTopicName,
  parseBytes,
  parseCount,
  parseMilliseconds,
  suggestion,
} from '@fleetmq/shared';
import { isInternalTopic } from './internal-topics.ts';
import { kafkaSettings, longMax } from './kafka-settings.ts';
import { type ChoiceSetting, type IntegerSetting, safeMax } from './setting-declaration.ts';
import { settingNamed, topicSettingNames } from './setting-table.ts';

const quantities = {
  duration: { parse: parseMilliseconds, unit: ' ms' },
  size: { parse: parseBytes, unit: ' bytes' },
  count: { parse: parseCount, unit: '' },
};

export function normalizeValue(name: string, value: string): string {
  const ofKafka = kafkaSettings.get(name);
  if (ofKafka !== undefined) {
    const normal = ofKafka.normalize(value.trim());
    if (normal === undefined) throw invalid(name, value, `must be ${ofKafka.expected}`);
    return normal;
  }
  const setting = settingNamed(name);
  if (setting === undefined) throw unknownTopicSetting(name);
  if (setting.kind !== 'choice') return String(parseInteger(name, value, setting));
  return setting.namesTopic ? parseTopicName(name, value.trim()) : parseChoice(name, value, setting);
}

function parseTopicName(name: string, value: string): string {
  if (isInternalTopic(value)) throw invalid(name, value, 'is an internal topic');
  if (value === '' || isTopicName(value)) return value;
  throw invalid(name, value, 'is not a valid topic name: use 1 to 249 characters from A-Z a-z 0-9 . _ -');
}

/** A choice of several words is a list, in any order and with or without the brackets that Kafka's tools require. */
function parseChoice(name: string, value: string, { choices }: ChoiceSetting): string {
  const words = value.toLowerCase().match(/[^\s,"'[\]]+/g) ?? [];
  const wanted = words.sort().join(',');
  const choice = choices.find((each) => each.toLowerCase() === wanted);
  if (choice !== undefined) return choice;
  throw invalid(name, value, `must be one of ${choices.map((each) => `"${each}"`).join(', ')}`);
}

function parseInteger(name: string, value: string, { kind, min, max, unlimited, isCapped }: IntegerSetting): number {
  if (max === safeMax && value.trim() === longMax) return unlimited ?? max;
  if (unlimited !== undefined && /^(-1|unlimited|infinite)$/i.test(value.trim())) return unlimited;
  const { parse, unit } = quantities[kind];
  try {
    const number = value.trim().startsWith('-') ? Number.NaN : parse(value);
    if (number >= min && (number <= max || isCapped)) return Math.min(number, max);
  } catch (error) {
    throw isDomainError(error) ? new DomainError('INVALID_CONFIG', `${name}: ${error.message}`) : error;
  }
  const range = max === safeMax ? `at least ${min}${unit}` : `between ${min} and ${max}${unit}`;
  throw invalid(name, value, `must be ${range}${unlimited === undefined ? '' : `, or ${unlimited} for no limit`}`);
}

export function unknownTopicSetting(name: string): DomainError {
  const shown = name.slice(0, 100);
  const hint =
    suggestion(shown, [...topicSettingNames, ...kafkaSettings.keys()]) ||
    `; expected one of ${topicSettingNames.join(', ')}`;
  return new DomainError('INVALID_CONFIG', `there is no setting ${shown}${hint}`);
}

export function invalid(name: string, value: string, why: string): DomainError {
  const shown = value.length > 100 ? `${value.slice(0, 100)}...` : value;
  return new DomainError('INVALID_CONFIG', `${name} = ${JSON.stringify(shown)} ${why}`);
}
