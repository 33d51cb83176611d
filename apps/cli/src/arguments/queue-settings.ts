/** Decides from a queue setting's declaration how its flag is written, and converts the flag's text to the client's value. */
import { amountAsTyped, type SettingWithOption, takesFalse } from '@fleetmq/metadata/queue-options';
import { parseByteSize, parseCount, parseDuration } from '@fleetmq/shared';
import { parseLimitCount, parseLimitDuration, parsePositive, parseRateLimit } from './parse.ts';

/** The name of the flag's value in the help, such as `duration`. */
export function placeholderOf(setting: SettingWithOption): string {
  if (setting.option.per !== undefined) return 'rate';
  if (setting.kind !== 'choice') return setting.kind;
  return setting.namesTopic ? 'topic' : setting.option.flag.slice('--'.length);
}

/** The default as one would type it. */
export function defaultTextOf(setting: SettingWithOption): string {
  if (setting.off !== undefined) return setting.defaultValue === '-1' ? 'unlimited' : 'none';
  return setting.kind === 'choice' ? setting.defaultValue : amountAsTyped(setting.kind, Number(setting.defaultValue));
}

/** The cluster checks the range, and commander checks the choices. */
export function parseSetting(setting: SettingWithOption, text: string): unknown {
  if (setting.off !== undefined && text === defaultTextOf(setting))
    return takesFalse(setting) ? false : Number(setting.defaultValue);
  if (setting.option.per !== undefined) return parseRateLimit(text);
  const canBeUnlimited = defaultTextOf(setting) === 'unlimited';
  switch (setting.kind) {
    case 'choice':
      return text;
    case 'size':
      return parseByteSize(text);
    case 'duration':
      return canBeUnlimited ? parseLimitDuration(text) : parseDuration(text);
    case 'count':
      if (canBeUnlimited) return parseLimitCount(text);
      // If 0 turns the feature off, it is written `none`.
      return setting.min === 0 && setting.off === undefined ? parseCount(text) : parsePositive(text);
  }
}
