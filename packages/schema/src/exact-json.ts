/**
 * Prepares JSON text for @bufbuild/protobuf, which would otherwise store a different value in three cases: it rounds a
 * 64-bit integer that is written as a number, reads a blank string as the number 0, and reads February 30 as March 2.
 */
import { type DescMessage, fromJson, type JsonValue, type Registry, ScalarType } from '@bufbuild/protobuf';
import { hasCustomJsonRepresentation, isWrapperDesc } from '@bufbuild/protobuf/wkt';
import { replaceJsonNumbers } from '@fleetmq/shared';
import { Mismatch } from './mismatch.ts';

/** Text without a match has none of these cases, and is not parsed here. */
const suspect = /\d{16}|\d[eE]\+?\d|"\s+"|-(02-29|02-30|\d\d-31)T/;
const { INT64, UINT64, SINT64, FIXED64, SFIXED64, STRING, BYTES } = ScalarType;
const wideTypes: ReadonlySet<unknown> = new Set([INT64, UINT64, SINT64, FIXED64, SFIXED64]);

type Leaf = readonly [path: string, type: ScalarType | DescMessage, value: unknown];

/** Returns the text with the wide numbers of 64-bit fields in quotes. Throws a Mismatch, or a SyntaxError. */
export function exactJson(desc: DescMessage, registry: Registry, json: string): string {
  if (!suspect.test(json)) return json;
  // This reports a syntax error with its position in the original text.
  JSON.parse(json);
  const numbers: string[] = [];
  const indexed: unknown = JSON.parse(replaceJsonNumbers(json, (number) => String(numbers.push(number) - 1)));
  for (const [path, type, value] of leavesOf(desc, registry, indexed, '')) {
    if (typeof value === 'number' && wideTypes.has(type)) numbers[value] = quoteIfWide(numbers[value] as string);
    if (typeof value !== 'string' || type === STRING || type === BYTES) continue;
    if (value.trim() === '') throw new Mismatch(path, 'is blank');
    if (isTimestamp(type) && isPastEndOfMonth(value)) throw new Mismatch(path, 'has a date that does not exist');
  }
  let next = 0;
  return replaceJsonNumbers(json, () => numbers[next++] as string);
}

/** Throws a Mismatch for an invalid Timestamp or Duration, because the library's error does not name the field. */
export function throwIfBadTime(desc: DescMessage, registry: Registry, json: string): void {
  let leaf: Leaf | undefined;
  try {
    for (leaf of leavesOf(desc, registry, JSON.parse(json), '')) {
      if (typeof leaf[1] === 'object' && leaf[2] !== null) fromJson(leaf[1], leaf[2] as JsonValue);
    }
  } catch (error) {
    if (leaf === undefined || error instanceof RangeError) return;
    const example = isTimestamp(leaf[1]) ? 'time such as "2026-01-31T12:00:00Z"' : 'duration such as "1.5s"';
    throw new Mismatch(leaf[0], `must be a ${example}`);
  }
}

/** Skips whatever does not have the shape of its type, because the library refuses that. */
function* leavesOf(desc: DescMessage, registry: Registry, json: unknown, path: string): Iterable<Leaf> {
  if (isTimestamp(desc) || desc.typeName === 'google.protobuf.Duration') yield [path, desc, json];
  else if (isWrapperDesc(desc)) yield [path, desc.fields[0].scalar, json];
  else if (desc.typeName === 'google.protobuf.Any') {
    const { '@type': url, value } = Object(json);
    const packed = registry.getMessage(String(url).replace(/^.*\//, ''));
    if (packed) yield* leavesOf(packed, registry, hasCustomJsonRepresentation(packed) ? value : json, path);
  } else if (!hasCustomJsonRepresentation(desc)) {
    for (const [key, value] of Object.entries(Object(json))) {
      const field =
        desc.fields.find(({ name, jsonName }) => key === name || key === jsonName) ??
        registry.getExtension(key.slice(1, -1));
      if (field === undefined) continue;
      const inner = path === '' ? key : `${path}.${key}`;
      const isRepeated = field.fieldKind === 'list' || field.fieldKind === 'map';
      for (const item of isRepeated ? Object.values(Object(value)) : [value]) {
        if (field.message !== undefined) yield* leavesOf(field.message, registry, item, inner);
        else if (field.scalar !== undefined) yield [inner, field.scalar, item];
      }
    }
  }
}

/** A wide number that is not an integer keeps its fraction in the quotes, so that it is refused. */
function quoteIfWide(number: string): string {
  const size = Math.abs(Number(number));
  if (size <= Number.MAX_SAFE_INTEGER || size > 1e20) return number;
  const [, whole = '', fraction = '', exponent = '0'] = /^(-?\d+)\.?(\d*)(?:e(.+))?$/i.exec(number) ?? [];
  const [digits, point] = [whole + fraction, whole.length + Number(exponent)];
  return /[1-9]/.test(digits.slice(point)) ? `"${number}"` : `"${digits.slice(0, point).padEnd(point, '0')}"`;
}

function isTimestamp(type: Leaf[1]): boolean {
  return typeof type === 'object' && type.typeName === 'google.protobuf.Timestamp';
}

function isPastEndOfMonth(timestamp: string): boolean {
  return new Date(timestamp.slice(0, 10)).getUTCDate() < Number(timestamp.slice(8, 10));
}
