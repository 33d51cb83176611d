/** The pieces from which the `describe` functions build their output. */

/** A part of a description, or something false if it is left out. */
export type Part = string | false | undefined;

export function joined(parts: readonly Part[], separator = ' '): string {
  return parts.filter(Boolean).join(separator);
}

/** `[1 2 3]` */
export function bracketed(items: Iterable<number | string>): string {
  return `[${[...items].join(' ')}]`;
}

/** Ends each line with a newline. */
export function lines(texts: readonly string[]): string {
  return texts.map((text) => `${text}\n`).join('');
}

export function indented(text: string): string {
  return text.replace(/^|(?<=\n)/g, '  ');
}

const utf8 = new TextDecoder('utf-8', { fatal: true });
/** The escapes of the characters 7 to 13. */
const letters = 'abtnvfr';

/** Shows UTF-8 as text. Other data is shown as ASCII, with an escape for every other byte. */
export function quoted(data: Uint8Array): string {
  const text = textOf(data);
  const characters = text === undefined ? Array.from(data, escapedByte) : Array.from(text, escapedCharacter);
  return `"${characters.join('')}"`;
}

function textOf(data: Uint8Array): string | undefined {
  try {
    return utf8.decode(data);
  } catch (error) {
    if (error instanceof TypeError) return undefined;
    throw error;
  }
}

function escapedCharacter(character: string): string {
  const code = character.charCodeAt(0);
  return code < 0x80 ? escapedByte(code) : character;
}

function escapedByte(byte: number): string {
  const character = String.fromCharCode(byte);
  if (character === '"' || character === '\\') return `\\${character}`;
  if (byte >= 0x20 && byte < 0x7f) return character;
  return `\\${letters[byte - 7] ?? `x${byte.toString(16).padStart(2, '0')}`}`;
}
