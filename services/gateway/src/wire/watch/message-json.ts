/**
 * Writes a PulledMessage in JSON straight from its record, which takes a fraction of the time that the protobuf library needs. It
 * must mean the same as `writeMessageFields`, and a test compares the two.
 */
import type { RecordHeader, RecordView } from '@fleetmq/record';
import { encodeJsonString, longJsonLength } from '@fleetmq/shared';

interface Placed {
  readonly partition: number;
  readonly record: RecordView;
  readonly appendTimeMs: number;
}

const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** The JSON of a long value is bytes, and is never a string. */
export function messageJson({ partition, record, appendTimeMs }: Placed, asText: boolean): string | Uint8Array[] {
  const { key, value, headers, offset, timestampMs } = record;
  const textKey = key !== undefined && key.length > 0 ? textJson(key) : undefined;
  const rawKey = key !== undefined && textKey === undefined ? `"rawKey":${bytesJson(key)},` : '';
  const text = value !== undefined && asText ? textOf(value) : undefined;
  const content = text ?? value?.toBase64() ?? '';
  const { map, raw } = headersJson(headers);
  const before = `{"key":${textKey ?? '""'},"text":${text === undefined ? '"","data":' : ''}`;
  const place = `"tombstone":${value === undefined},"partition":${partition},"offset":"${offset}"`;
  const times = `"time":${timeJson(timestampMs)},"storeTime":${timeJson(appendTimeMs)}`;
  const after = `${text === undefined ? '' : ',"data":""'},"headers":{${map}},${rawKey}${place},"rawHeaders":[${raw}],${times}}`;
  if (content.length >= longJsonLength) return [Buffer.from(before), encodeJsonString(content), Buffer.from(after)];
  return `${before}${text === undefined ? `"${content}"` : JSON.stringify(content)}${after}`;
}

/** Returns undefined unless the bytes are valid UTF-8. */
export function textJson(bytes: Uint8Array): string | undefined {
  const text = textOf(bytes);
  return text === undefined ? undefined : JSON.stringify(text);
}

function textOf(bytes: Uint8Array): string | undefined {
  try {
    return decoder.decode(bytes);
  } catch {
    return undefined;
  }
}

export function bytesJson(bytes: Uint8Array): string {
  return `"${bytes.toBase64()}"`;
}

function headersJson(headers: readonly RecordHeader[]): { map: string; raw: string } {
  const map: string[] = [];
  const raw: string[] = [];
  const last = new Map<string, RecordHeader>();
  for (const header of headers) last.set(header.key, header);
  for (const header of headers) {
    const name = JSON.stringify(header.key);
    const text = last.get(header.key) === header ? textJson(header.value) : undefined;
    if (text !== undefined) map.push(`${name}:${text}`);
    else raw.push(`{"name":${name},"value":${bytesJson(header.value)}}`);
  }
  return { map: map.join(), raw: raw.join() };
}

/** Formatting a date is slow, and consecutive messages mostly have the same second. */
let lastSecond = { ms: Number.NaN, text: '' };

function timeJson(timeMs: number): string {
  const ms = Math.floor(timeMs / 1_000) * 1_000;
  if (ms !== lastSecond.ms) lastSecond = { ms, text: new Date(ms).toISOString().slice(0, -'.000Z'.length) };
  const fraction = timeMs === ms ? '' : `.${String(timeMs - ms).padStart(3, '0')}`;
  return `"${lastSecond.text}${fraction}Z"`;
}
