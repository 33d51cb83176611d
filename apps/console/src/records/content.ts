/** Turns the bytes of a record into text. JSON is only ever tokenized, never converted, so numbers keep every digit. */
import { escapeText, toText } from '@fleetmq/client/formats';

export function isJson(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

const previewBytes = 300;

/** The start of the bytes on one line, as text or else in hexadecimal. */
export function preview(bytes: Uint8Array): string {
  const start = bytes.subarray(0, previewBytes);
  const isPrefix = start.length < bytes.length;
  const text = toText(start, { isPrefix });
  return (text === undefined ? `0x${hexOf(start).join('')}` : escapeText(text)) + (isPrefix ? '…' : '');
}

/** The start of a decoded value on one line. */
export function previewJson(json: string): string {
  return escapeText(json.slice(0, previewBytes)) + (json.length > previewBytes ? '…' : '');
}

function hexOf(bytes: Uint8Array): string[] {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0'));
}

export function hexDump(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += 16) {
    const line = bytes.subarray(at, at + 16);
    const ascii = String.fromCharCode(...line).replace(/[^ -~]/g, '.');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hexOf(line).join(' ').padEnd(47)}  ${ascii}`);
  }
  return lines.join('\n');
}

export interface JsonToken {
  readonly kind: 'name' | 'string' | 'literal' | 'punctuation';
  readonly text: string;
}

const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s{}[\],:"]+/g;
const indentMax = 40;

/** Indents valid JSON, and labels its tokens for highlighting. */
export function indentJson(json: string): JsonToken[] {
  const texts = json.match(jsonToken) ?? [];
  let depth = 0;
  const lineBreak = (change: number): string => {
    depth += change;
    return `\n${'  '.repeat(Math.min(depth, indentMax))}`;
  };
  return texts.map((text, index): JsonToken => {
    if (text.startsWith('"')) return { kind: texts[index + 1] === ':' ? 'name' : 'string', text };
    if (/^[\w-]/.test(text)) return { kind: 'literal', text };
    const kind = 'punctuation';
    if (text === '{' || text === '[') return { kind, text: text + lineBreak(1) };
    if (text === '}' || text === ']') return { kind, text: lineBreak(-1) + text };
    if (text === ',') return { kind, text: text + lineBreak(0) };
    return { kind, text: text === ':' ? ': ' : text.replace(/\s/g, '') };
  });
}

/** The JSON text of each field of an object, by name. Undefined unless the text is a JSON object. */
export function fieldsOf(json: string | undefined): Map<string, string> | undefined {
  if (json === undefined || !/^\s*\{/.test(json) || !isJson(json)) return undefined;
  const fields = new Map<string, string>();
  let depth = 0;
  /** The tokens of the current field: its name, a colon and its value. */
  let tokens: string[] = [];
  for (const token of (json.match(jsonToken) ?? []).slice(1)) {
    if (depth === 0 && (token === ',' || token === '}')) {
      fields.set(JSON.parse(tokens[0] as string), tokens.slice(2).join(''));
      tokens = [];
      continue;
    }
    if (token === '{' || token === '[') depth++;
    if (token === '}' || token === ']') depth--;
    tokens.push(token);
  }
  return fields;
}

/** A cell of a query's row, which is JSON text, as a person reads it: a string without its quotes. */
export function cellText(json: string): string {
  return json.startsWith('"') ? (JSON.parse(json) as string) : json;
}
