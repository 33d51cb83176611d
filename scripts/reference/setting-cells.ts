/** Writes a server setting's default and range as Markdown. */
import type { DeclaredSetting } from './declared-settings.ts';
import { code } from './markdown.ts';

type Units = Readonly<Record<string, number>>;

const durationUnits: Units = { d: 86_400_000, h: 3_600_000, min: 60_000, s: 1_000, ms: 1 };
const sizeUnits: Units = { TiB: 2 ** 40, GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10, B: 1 };

export function defaultOf({ key, keywords, isRequired, shrinks }: DeclaredSetting): string {
  const value = keywords.default;
  if (isRequired) return 'required';
  if (value === undefined || String(value) === '') return 'unset';
  if (typeof value !== 'number') return code(String(value));
  if (shrinks === undefined) return amountOf(key, value);
  return `${amountOf(key, value)} [or less](#defaults-under-a-memory-limit)`;
}

export function rangeOf({ key, keywords: { enum: choices, type, minimum, maximum } }: DeclaredSetting): string {
  if (choices !== undefined) return choices.map(code).join(', ');
  if (type?.includes('array')) return 'a list';
  if (minimum === undefined || maximum === undefined) return '';
  if (maximum === Number.MAX_SAFE_INTEGER) return `${amountOf(key, minimum)} or more`;
  return `${amountOf(key, minimum)} to ${amountOf(key, maximum)}`;
}

/** The name of a setting gives its unit. */
export function amountOf(key: string, value: number): string {
  if (value === 0 || key.endsWith('.port')) return String(value);
  if (key.endsWith('-ms')) return inLargestUnit(value, durationUnits);
  if (key.endsWith('bytes-per-second')) return `${sizeOf(value)}/s`;
  if (key.includes('bytes')) return sizeOf(value);
  return value.toLocaleString('en-US');
}

export function sizeOf(bytes: number): string {
  return inLargestUnit(bytes, sizeUnits);
}

/** Never rounds. */
function inLargestUnit(value: number, units: Units): string {
  const [unit, size] = Object.entries(units).find(([, each]) => value % each === 0) ?? ['', 1];
  return `${(value / size).toLocaleString('en-US')} ${unit}`;
}
