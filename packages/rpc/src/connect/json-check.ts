/**
 * Checks a JSON request before the protobuf library reads it, so that an error gives the field's path and its expected form.
 *
 * It must refuse only what the library refuses, with one exception. The library skips all white space in base64, and so
 * would read most plain text as other bytes. Here, spaces and tabs may appear only between groups of four characters.
 */
import { type DescField, type DescMessage, fromJson, type JsonValue, ScalarType } from '@bufbuild/protobuf';
import { DomainError } from '@fleetmq/shared';

const wellKnownForms: Readonly<Record<string, string>> = {
  'google.protobuf.Duration': 'a string of seconds that ends in "s", such as "30s" or "0.5s"',
  'google.protobuf.Timestamp': 'an RFC 3339 time with a zone, such as "2025-01-31T12:00:00Z"',
};
/** The library limits the depth of a message too, and reports that itself. */
const depthMax = 100;
const shownLengthMax = 60;

/** Returns the parsed text, or throws INVALID_REQUEST. */
export function checkJson(message: DescMessage, text: string): JsonValue {
  let json: JsonValue;
  try {
    json = JSON.parse(text);
  } catch (error) {
    throw new DomainError('INVALID_REQUEST', `the request is not valid JSON: ${(error as Error).message}`);
  }
  checkMessage(message, json, '', 0);
  return json;
}

function checkMessage(message: DescMessage, json: JsonValue, path: string, depth: number): void {
  if (!isObject(json)) throw invalid(path || 'the request', 'an object', json);
  if (depth > depthMax) return;
  for (const [key, value] of Object.entries(json)) {
    const field = message.fields.find(({ name, jsonName }) => key === jsonName || key === name);
    if (field === undefined) {
      const known = message.fields.map(({ jsonName }) => jsonName).join(', ');
      const text = `the field ${show(key)} is unknown in ${path || 'the request'}: expected ${known || 'no fields'}`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    if (value !== null) checkField(field, value, path === '' ? key : `${path}.${key}`, depth);
  }
}

function checkField(field: DescField, json: JsonValue, path: string, depth: number): void {
  if (field.fieldKind === 'list') {
    if (!Array.isArray(json)) throw invalid(path, 'an array', json);
    for (const [index, item] of json.entries()) checkValue(field, item, [item], `${path}[${index}]`, depth);
  } else if (field.fieldKind === 'map') {
    if (!isObject(json)) throw invalid(path, 'an object', json);
    for (const [key, item] of Object.entries(json))
      checkValue(field, item, { [key]: item }, `${path}[${show(key)}]`, depth);
  } else {
    checkValue(field, json, json, path, depth);
  }
}

/** `alone` is what the field would be if this were its only value. */
function checkValue(field: DescField, json: JsonValue, alone: JsonValue, path: string, depth: number): void {
  const { message, scalar } = field;
  if (message !== undefined && !message.typeName.startsWith('google.protobuf.')) {
    checkMessage(message, json, path, depth + 1);
    return;
  }
  if (isPlainlyValid(scalar, json)) return;
  if (scalar === ScalarType.BYTES && typeof json === 'string' && splitsGroup(json))
    throw invalid(path, formOf(field), json);
  try {
    fromJson(field.parent, { [field.jsonName]: alone });
  } catch {
    throw invalid(path, formOf(field), json);
  }
}

/** Recognizes the values that make up most of a large request, so that they are not decoded twice. */
function isPlainlyValid(scalar: ScalarType | undefined, json: JsonValue): boolean {
  if (typeof json !== 'string') return scalar === ScalarType.BOOL && typeof json === 'boolean';
  if (scalar === ScalarType.BYTES) return json.length % 4 === 0 && /^[A-Za-z\d+/]*={0,2}$/.test(json);
  return scalar === ScalarType.STRING;
}

/** Whether a space or a tab separates two characters of one group. Padding ends a group. */
function splitsGroup(base64: string): boolean {
  let length = 0;
  let isSplit = false;
  for (const character of base64) {
    if (character === ' ' || character === '\t') isSplit = length % 4 !== 0;
    else if (character === '=') length = 0;
    else if (character !== '\n' && character !== '\r') length++;
    if (isSplit && !' \t\r\n'.includes(character)) return true;
  }
  return false;
}

function formOf(field: DescField): string {
  if (field.message !== undefined)
    return wellKnownForms[field.message.typeName] ?? `the JSON form of ${field.message.typeName}`;
  if (field.enum !== undefined) return `one of ${field.enum.values.map(({ name }) => `"${name}"`).join(', ')}`;
  switch (field.scalar) {
    case ScalarType.STRING:
      return 'a string';
    case ScalarType.BOOL:
      return 'true or false';
    case ScalarType.BYTES: {
      const hasText = field.name === 'data' && field.parent.field['text'] !== undefined;
      return `a string in base64${hasText ? ' (plain text belongs in "text")' : ''}`;
    }
    case ScalarType.DOUBLE:
    case ScalarType.FLOAT:
      return 'a number';
    case ScalarType.UINT32:
    case ScalarType.FIXED32:
      return 'an integer from 0 to 4294967295';
    case ScalarType.UINT64:
    case ScalarType.FIXED64:
      return 'an unsigned 64-bit integer';
    case ScalarType.INT64:
    case ScalarType.SINT64:
    case ScalarType.SFIXED64:
      return 'a 64-bit integer';
    default:
      return 'a 32-bit integer';
  }
}

function isObject(json: JsonValue): json is { [key: string]: JsonValue } {
  return typeof json === 'object' && json !== null && !Array.isArray(json);
}

function show(json: JsonValue): string {
  if (typeof json === 'object' && json !== null) return Array.isArray(json) ? 'an array' : 'an object';
  if (typeof json !== 'string' || json.length <= shownLengthMax) return JSON.stringify(json);
  return `${JSON.stringify(json.slice(0, shownLengthMax))}...`;
}

function invalid(path: string, form: string, json: JsonValue): DomainError {
  return new DomainError('INVALID_REQUEST', `${path} must be ${form}, not ${show(json)}`);
}
