/**
 * Recognizes JSON (RFC 8259) on one line without decoding it, several times as fast as `JSON.parse`. Each function returns
 * the index after what it has read, or `failed`. It never accepts invalid JSON or invalid UTF-8, but it gives up on deep
 * nesting, so only `JSON.parse` may reject a line.
 */
export const failed = -1;

const depthMax = 100;
const codesOf = (text: string): number[] => Array.from(text, (character) => character.charCodeAt(0));
const escapes = codesOf('"\\/bfnrt');
const hexDigits = codesOf('0123456789abcdefABCDEF');
const words = ['true', 'false', 'null'].map(codesOf);

export function afterSpaces(bytes: Uint8Array, start: number): number {
  let at = start;
  while (bytes[at] === 0x20 || bytes[at] === 0x09) at++;
  return at;
}

export function afterValue(bytes: Uint8Array, at: number, depth = 0): number {
  const byte = bytes[at] ?? 0;
  if (byte === 0x22) return afterString(bytes, at);
  if (byte === 0x7b || byte === 0x5b) return depth < depthMax ? afterMembers(bytes, at, depth + 1) : failed;
  if (byte <= 0x39) return afterNumber(bytes, at);
  const word = words[byte === 0x74 ? 0 : byte === 0x66 ? 1 : 2] as number[];
  for (let index = 0; index < word.length; index++) if (bytes[at + index] !== word[index]) return failed;
  return at + word.length;
}

/** An object or an array. Its closing bracket is two code points after the opening one. */
function afterMembers(bytes: Uint8Array, start: number, depth: number): number {
  const isObject = bytes[start] === 0x7b;
  const closing = (bytes[start] as number) + 2;
  let at = afterSpaces(bytes, start + 1);
  if (bytes[at] === closing) return at + 1;
  for (;;) {
    if (isObject) {
      at = bytes[at] === 0x22 ? afterString(bytes, at) : failed;
      if (at === failed) return failed;
      at = afterSpaces(bytes, at);
      if (bytes[at] !== 0x3a) return failed;
      at = afterSpaces(bytes, at + 1);
    }
    at = afterValue(bytes, at, depth);
    if (at === failed) return failed;
    at = afterSpaces(bytes, at);
    if (bytes[at] !== 0x2c) return bytes[at] === closing ? at + 1 : failed;
    at = afterSpaces(bytes, at + 1);
  }
}

function afterString(bytes: Uint8Array, start: number): number {
  for (let at = start + 1; at !== failed && at < bytes.length;) {
    const byte = bytes[at] as number;
    if (byte === 0x22) return at + 1;
    if (byte === 0x5c) at = afterEscape(bytes, at);
    else if (byte >= 0x80) at = afterCharacter(bytes, at);
    else at = byte >= 0x20 ? at + 1 : failed;
  }
  return failed;
}

function afterEscape(bytes: Uint8Array, at: number): number {
  if (bytes[at + 1] !== 0x75) return escapes.includes(bytes[at + 1] ?? 0) ? at + 2 : failed;
  for (let index = 2; index < 6; index++) if (!hexDigits.includes(bytes[at + index] ?? 0)) return failed;
  return at + 6;
}

/** The ranges of the second byte exclude overlong forms and surrogates (RFC 3629, section 4). */
function afterCharacter(bytes: Uint8Array, at: number): number {
  const first = bytes[at] as number;
  const second = bytes[at + 1] ?? 0;
  const low = first === 0xe0 ? 0xa0 : first === 0xf0 ? 0x90 : 0x80;
  const high = first === 0xed ? 0x9f : first === 0xf4 ? 0x8f : 0xbf;
  if (first < 0xc2 || first > 0xf4 || second < low || second > high) return failed;
  const end = at + (first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4);
  for (let next = at + 2; next < end; next++) if (((bytes[next] ?? 0) & 0xc0) !== 0x80) return failed;
  return end;
}

function afterNumber(bytes: Uint8Array, start: number): number {
  let at = bytes[start] === 0x2d ? start + 1 : start;
  at = bytes[at] === 0x30 ? at + 1 : afterDigits(bytes, at);
  if (at !== failed && bytes[at] === 0x2e) at = afterDigits(bytes, at + 1);
  if (at === failed || (bytes[at] !== 0x65 && bytes[at] !== 0x45)) return at;
  return afterDigits(bytes, bytes[at + 1] === 0x2b || bytes[at + 1] === 0x2d ? at + 2 : at + 1);
}

function afterDigits(bytes: Uint8Array, start: number): number {
  let at = start;
  while (at < bytes.length && (bytes[at] as number) >= 0x30 && (bytes[at] as number) <= 0x39) at++;
  return at > start ? at : failed;
}
