/** Puts a setting's declaration into words, for describe calls, the CLI's help, the client's TSDoc and the manual. */
import { dayMs, type IntegerSetting, kib, mib, safeMax, type TopicSetting } from './setting-declaration.ts';

interface Unit {
  readonly size: number;
  readonly symbol: string;
  readonly word?: string;
}

/** From the largest to the smallest. */
const units: Readonly<Record<IntegerSetting['kind'], readonly Unit[]>> = {
  duration: [
    { size: dayMs, symbol: 'd', word: 'day' },
    { size: 3_600_000, symbol: 'h', word: 'hour' },
    { size: 60_000, symbol: 'm', word: 'minute' },
    { size: 1_000, symbol: 's', word: 'second' },
    { size: 1, symbol: 'ms' },
  ],
  size: [
    { size: mib * mib, symbol: 'TiB' },
    { size: 1024 * mib, symbol: 'GiB' },
    { size: mib, symbol: 'MiB' },
    { size: kib, symbol: 'KiB' },
    { size: 1, symbol: 'B', word: 'byte' },
  ],
  count: [],
};

/** Returns the largest unit that needs no rounding. Counts, 0 and -1 have none. */
function unitOf(kind: IntegerSetting['kind'], value: number): Unit | undefined {
  return units[kind].find(({ size }) => value >= size && value % size === 0);
}

/** `7 days`, `64 MiB`, `10,000`. */
export function amountInWords(kind: IntegerSetting['kind'], value: number): string {
  const unit = unitOf(kind, value);
  const number = value / (unit?.size ?? 1);
  const digits = String(number).replace(/\B(?=(\d{3})+$)/g, ',');
  if (unit === undefined) return digits;
  if (unit.word === undefined) return `${digits} ${unit.symbol}`;
  return `${digits} ${unit.word}${number === 1 ? '' : 's'}`;
}

/** `7d`, `64MiB`, `10000`. */
export function amountAsTyped(kind: IntegerSetting['kind'], value: number): string {
  const unit = unitOf(kind, value);
  return unit === undefined ? String(value) : `${value / unit.size}${unit.symbol}`;
}

/** Returns a sentence such as `Range: 4 KiB to 1 GiB.`, or nothing for a choice or if any amount is allowed. */
export function rangeSentence(setting: TopicSetting): string {
  if (setting.kind === 'choice') return '';
  const min = amountInWords(setting.kind, setting.min);
  if (setting.max === safeMax) return setting.min === 0 ? '' : `Minimum: ${min}.`;
  const max = amountInWords(setting.kind, setting.max);
  return setting.min === 0 ? `Maximum: ${max}.` : `Range: ${min} to ${max}.`;
}

/** Returns the description in Markdown, with the range and the meaning of a default that turns the feature off. */
export function fullDescription(setting: TopicSetting): string {
  const { description, defaultValue, off } = setting;
  const offSentence = off === undefined ? '' : `${defaultValue || 'An empty value'} ${off}.`;
  return [description, offSentence, rangeSentence(setting)].filter((text) => text !== '').join(' ');
}

/** For callers that do not render Markdown. */
export function plainText(markdown: string): string {
  return withoutLinks(markdown).replaceAll('`', '');
}

export function withoutLinks(markdown: string): string {
  return markdown.replace(/\[([^\]]+)\]\([^)]+\)/g, '$1');
}
