/**
 * Keeps text from users and servers inert in a terminal or on a page. Control characters can move the cursor, set the
 * window title or forge a table row, and bidirectional overrides can reorder a line, so they are shown as visible
 * escapes.
 */
import { toLatin1 } from '@fleetmq/shared';

/** Zero-width joiners are not listed, because emoji and several scripts need them. */
const unsafe = /[\p{Cc}\p{Cs}\p{Zl}\p{Zp}\p{Bidi_Control}\u200b\u2060\ufeff]/gu;
const named: Readonly<Record<string, string>> = { '\n': '\\n', '\r': '\\r', '\t': '\\t' };

const strictDecoder = () => new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const utf8 = strictDecoder();

/**
 * Returns undefined unless the bytes are valid UTF-8. If they are a prefix, an incomplete last character is left out.
 */
export function toText(bytes: Uint8Array, { isPrefix = false } = {}): string | undefined {
  try {
    return isPrefix ? strictDecoder().decode(bytes, { stream: true }) : utf8.decode(bytes);
  } catch {
    return undefined;
  }
}

/** Returns the text as a single line without control characters. */
export function escapeText(text: string): string {
  return text.replace(unsafe, (character) => named[character] ?? escapeOf(character));
}

/** Like `escapeText`, but keeps tabs and line feeds. */
export function escapeLines(text: string): string {
  return text.replace(/[^\t\n]+/g, escapeText);
}

/** Like `escapeText`, for a key, value or header. If the bytes are not UTF-8, those outside ASCII appear as `\xNN`. */
export function escapeBytes(bytes: Uint8Array): string {
  return escapeText(toText(bytes) ?? toLatin1(bytes).replace(/[\x80-\xff]/g, escapeOf));
}

/** Escapes the unsafe characters that `JSON.stringify` leaves in strings. The text still parses to the same value. */
export function escapeJson(json: string): string {
  return json.replace(unsafe, (character) => (character === '\n' ? character : `\\u${hexOf(character, 4)}`));
}

function escapeOf(character: string): string {
  return character <= '\xff' ? `\\x${hexOf(character, 2)}` : `\\u${hexOf(character, 4)}`;
}

function hexOf(character: string, digits: number): string {
  return character.charCodeAt(0).toString(16).padStart(digits, '0');
}
