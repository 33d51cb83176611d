/**
 * Keeps text from users and servers inert in a terminal. Control characters can move the cursor, set the window title or forge a
 * table row, and bidirectional overrides can reorder a line, so they are printed as visible escapes.
 */
import { isUtf8 } from 'node:buffer';

/** Zero-width joiners are not listed, because emoji and several scripts need them. */
const unsafe = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}\u200b\u2060\ufeff]/gu;
const named: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

/** Returns the text as a single line without control characters. */
export function escapeText(text: string): string {
  return text.replace(unsafe, (character) => named[character] ?? escapeOf(character));
}

/** Like `escapeText`, for a key, value or header. If the bytes are not UTF-8, those outside ASCII appear as `\xNN`. */
export function escapeBytes(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (isUtf8(buffer)) return escapeText(buffer.toString());
  return escapeText(buffer.toString('latin1').replace(/[\x80-\xff]/g, escapeOf));
}

/** Escapes the unsafe characters that `JSON.stringify` leaves in strings. The text still parses to the same value. */
export function escapeJson(json: string): string {
  return json.replace(unsafe, (character) => (character === '\n' ? character : `\\u${hexOf(character, 4)}`));
}

/** Quotes a word of a suggested command, so that it is safe to paste into a shell. */
export function shellWord(text: string): string {
  return /^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

function escapeOf(character: string): string {
  return character <= '\xff' ? `\\x${hexOf(character, 2)}` : `\\u${hexOf(character, 4)}`;
}

function hexOf(character: string, digits: number): string {
  return character.charCodeAt(0).toString(16).padStart(digits, '0');
}
