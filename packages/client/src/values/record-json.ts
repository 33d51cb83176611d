/**
 * The JSON form in which records are exported. Reading it back restores every byte.
 *
 *     {"topic":"t","partition":0,"offset":7,"timestamp":1700000000000,"key":...,"value":...,"headers":[["name",...]]}
 *
 * Keys, values and header values are strings if their bytes are UTF-8, and {"base64": "..."} otherwise. A null value is
 * a tombstone, and `headers` is left out if there are none. Only an object with exactly these fields counts as an
 * export, so a user's own data is not mistaken for one because it has a `key` or a `value`.
 *
 * A record with protobuf or prefixed JSON also has `decoded`, its value as JSON. Only `value` is read back, so `decodedChecksum`
 * reveals an edit of `decoded` that would be lost. That needs no schema, which the target topic may lack or have in
 * another version.
 */

import { base64Decode, base64Encode } from '@bufbuild/protobuf/wire';
import type { RecordHeader } from '@fleetmq/record';
import { excerpt } from '@fleetmq/record/rows';
import { DomainError, isWellFormed } from '@fleetmq/shared';
import { escapeJson, toText } from './escape.ts';

/** What the records of a consumer, a query and an event feed have in common. */
export interface ExportedRecord {
  readonly topic: string;
  readonly partition: number;
  readonly offset: number;
  readonly timestampMs: number;
  readonly keyBytes: Uint8Array | undefined;
  readonly valueBytes: Uint8Array | undefined;
  readonly headers: readonly RecordHeader[];
}

type JsonBytes = string | { readonly base64: string };

/** JSON escapes can make a line six times as long as the largest record. */
export const exportedLineBytesMax: number = 20 * 1024 * 1024;
/** The first line of `fleetmq query -o json`. Each following line has a record, and the last one has a summary. */
export const resultsOpening = '{"results":[';

const encoder = new TextEncoder();

export function recordToObject({
  topic,
  partition,
  offset,
  timestampMs,
  keyBytes,
  valueBytes,
  headers,
}: ExportedRecord) {
  return {
    topic,
    partition,
    offset,
    timestamp: timestampMs,
    key: keyBytes === undefined ? null : bytesToJson(keyBytes),
    value: valueBytes === undefined ? null : bytesToJson(valueBytes),
    headers: headers.length === 0 ? undefined : headers.map(({ key, value }) => [key, bytesToJson(value)]),
  };
}

/** `decoded` is the value as JSON text. It is left out if it would make the line too long to read back. */
export function recordToJson(record: ExportedRecord, decoded?: string): string {
  const plain = escapeJson(JSON.stringify(recordToObject(record)));
  if (decoded === undefined) return plain;
  let checksum: string;
  try {
    checksum = checksumOf(JSON.parse(decoded));
  } catch (error) {
    // A producer's JSON can be nested deeply enough to overflow the stack.
    if (error instanceof SyntaxError) throw error;
    return plain;
  }
  const line = `${plain.slice(0, -1)},"decoded":${escapeJson(decoded)},"decodedChecksum":"${checksum}"}`;
  const fits = 3 * line.length < exportedLineBytesMax || encoder.encode(line).length < exportedLineBytesMax;
  return fits ? line : plain;
}

/** @throws INVALID_REQUEST if an exported record's `decoded` is not what was exported. */
export function checkDecoded(decoded: unknown, checksum: unknown): void {
  if (decoded === undefined || checksumOf(decoded) === checksum) return;
  throw new DomainError(
    'INVALID_REQUEST',
    '"decoded" does not match "decodedChecksum", and only "value" is stored; to keep the original bytes, remove "decoded"; ' +
      `to store the edit, pipe the records through jq -c '.value = (.decoded // .value) | del(.decoded)' into fleetmq produce --ndjson`,
  );
}

/** FNV-1a of a form that survives tools such as jq, which may reorder keys and respell numbers and escapes. */
function checksumOf(value: unknown): string {
  const mix = (seed: number, text: string): number => {
    let hash = seed;
    for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
    return Math.imul(hash ^ text.length, 0x01000193);
  };
  const visit = (seed: number, node: unknown): number => {
    if (typeof node !== 'object' || node === null) return mix(mix(seed, typeof node), String(node));
    let hash = mix(seed, Array.isArray(node) ? '[' : '{');
    for (const key of Object.keys(node).sort()) hash = visit(mix(hash, key), Reflect.get(node, key));
    return mix(hash, '}');
  };
  return (visit(0x811c9dc5, value) >>> 0).toString(16).padStart(8, '0');
}

export function bytesToJson(bytes: Uint8Array): JsonBytes {
  return toText(bytes) ?? { base64: base64Encode(bytes) };
}

/** Accepts both alphabets, white space and missing padding. Returns undefined for anything else. */
export function fromBase64(text: string): Uint8Array | undefined {
  const digits = /^([\w+/-]*)={0,2}$/.exec(text.replace(/\s/g, ''))?.[1];
  if (digits === undefined || digits.length % 4 === 1) return undefined;
  return base64Decode(digits);
}

/** Whether a file's first record is an exported one. Undefined if `start` ends before that is known. */
export function isExport(start: string, isAll: boolean): boolean | undefined {
  const [matched = '', line = ''] = /^\s*(?:\{"results":\[\s+)?([^\r\n]*)/.exec(start) ?? [];
  if (line !== '' && !line.startsWith('{')) return false;
  if (matched.length === start.length && !isAll && start.length < exportedLineBytesMax) return undefined;
  try {
    recordOf(objectOf(line.replace(/,$/, '')));
    return true;
  } catch {
    return false;
  }
}

/** @throws INVALID_REQUEST unless the text is an exported record. */
export function readExportedRecord(json: string): ExportedRecord {
  const fields = objectOf(json);
  const record = recordOf(fields);
  checkDecoded(fields['decoded'], fields['decodedChecksum']);
  return record;
}

function recordOf(fields: Record<string, unknown>): ExportedRecord {
  const { topic, partition, offset, timestamp, key, value, headers = [], ...others } = fields;
  const unknown = Object.keys(others).find((name) => name !== 'decoded' && name !== 'decodedChecksum');
  if (unknown !== undefined) throw notExported(`it has the field "${excerpt(unknown)}"`);
  if (typeof topic !== 'string') throw invalidField('topic', topic);
  if (!Array.isArray(headers)) throw invalidField('headers', headers);
  return {
    topic,
    partition: integerOf('partition', partition),
    offset: integerOf('offset', offset),
    timestampMs: integerOf('timestamp', timestamp),
    keyBytes: key === null ? undefined : bytesOf('key', key),
    valueBytes: value === null ? undefined : bytesOf('value', value),
    headers: headers.map((pair: unknown) => {
      if (!Array.isArray(pair) || pair.length !== 2 || !isText(pair[0])) throw invalidField('headers', pair);
      return { key: pair[0], value: bytesOf('headers', pair[1]) };
    }),
  };
}

function objectOf(json: string): Record<string, unknown> {
  try {
    if (json.startsWith('{')) return JSON.parse(json);
  } catch {
    // Reported below.
  }
  throw notExported(`it is not a complete JSON object: ${excerpt(json)}`);
}

function integerOf(name: string, value: unknown): number {
  if (Number.isSafeInteger(value)) return value as number;
  throw invalidField(name, value);
}

function bytesOf(name: string, value: unknown): Uint8Array {
  if (isText(value)) return encoder.encode(value);
  const { base64, ...others } = Object(value);
  const bytes = typeof base64 === 'string' && Object.keys(others).length === 0 ? fromBase64(base64) : undefined;
  if (bytes === undefined) throw invalidField(name, value);
  return bytes;
}

/** UTF-8 cannot represent half a surrogate pair. */
function isText(value: unknown): value is string {
  return typeof value === 'string' && isWellFormed(value);
}

function invalidField(name: string, value: unknown): DomainError {
  return notExported(value === undefined ? `it has no "${name}"` : `invalid ${name} ${excerpt(JSON.stringify(value))}`);
}

function notExported(reason: string): DomainError {
  return new DomainError('INVALID_REQUEST', `not an exported record: ${reason}`);
}
