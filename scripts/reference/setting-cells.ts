/** Writes a server setting's default and range as Markdown. */
import { amountInWords } from '@fleetmq/metadata';
import type { DeclaredSetting } from './declared-settings.ts';
import { code } from './markdown.ts';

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
  if (key.endsWith('-ms')) return amountInWords('duration', value);
  if (key.endsWith('bytes-per-second')) return `${sizeOf(value)}/s`;
  if (key.includes('bytes')) return sizeOf(value);
  return amountInWords('count', value);
}

export function sizeOf(bytes: number): string {
  return amountInWords('size', bytes);
}
