/** Converts between JSON text and CEL values without rounding integers. */
import { type Scalar, scalarToJson } from '../aggregates.ts';

/**
 * Finds the texts that need the slower parser: those that may have an integer above 2^53, or a field named
 * `constructor`, by which cel-js tells the type of an object. An escape could spell that name too.
 */
const needsReviver = /(?:^|[^\d."])\d{16}|constructor|\\u00[67]/;
/** Longer integers become doubles, because converting them takes quadratic time. */
const exactInteger = /^-?\d{16,40}$/;

/** Numbers become doubles, except for integers that a double cannot hold. Returns undefined if the text is not JSON. */
export function parseJson(text: string): unknown {
  try {
    return needsReviver.test(text) ? JSON.parse(text, revive) : JSON.parse(text);
  } catch {
    return undefined;
  }
}

function revive(_key: string, value: unknown, { source = '' }: { source?: string } = {}): unknown {
  if (typeof value === 'number') {
    return Number.isSafeInteger(value) || !exactInteger.test(source) ? value : BigInt(source);
  }
  const isAmbiguous = typeof value === 'object' && value !== null && Object.hasOwn(value, 'constructor');
  return isAmbiguous ? new Map(Object.entries(value)) : value;
}

export function toJson(value: unknown): string {
  const scalar = toScalar(value);
  if (scalar !== undefined) return scalarToJson(scalar);
  if (Array.isArray(value)) return `[${value.map(toJson).join(',')}]`;
  const entries = value instanceof Map ? [...value] : Object.entries(value as object);
  return `{${entries.map(([key, each]) => `${JSON.stringify(key)}:${toJson(each)}`).join(',')}}`;
}

/** Timestamps, durations and bytes become strings. Returns undefined for a list or a map. */
export function toScalar(value: unknown): Scalar | undefined {
  if (typeof value !== 'object' || value === null) return value as Scalar;
  if (Array.isArray(value) || value instanceof Map || value.constructor === Object) return undefined;
  if (value instanceof Date) return value.toISOString();
  if (value instanceof Uint8Array) return value.toBase64();
  // What remains are the classes of cel-js. A duration's primitive value is in milliseconds, and a uint's is a bigint.
  const primitive: unknown = value.valueOf();
  if (typeof primitive === 'bigint') return primitive;
  return typeof primitive === 'number' ? `${primitive / 1_000}s` : (value as { name: string }).name;
}
