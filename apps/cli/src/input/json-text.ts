/**
 * Reads JSON as text. Parsing it into JavaScript values and serializing it again would round 64-bit numbers, reorder numeric keys
 * and drop duplicate ones.
 */
import { isUtf8 } from 'node:buffer';
import { InputError } from './input-error.ts';

/** Checks one JSON value, and returns its text without white space between tokens. */
export function readJson(bytes: Buffer): string {
  if (!isUtf8(bytes)) {
    throw new InputError('the text is not UTF-8', "name the file's encoding, as in --encoding latin1");
  }
  const text = bytes.toString();
  try {
    JSON.parse(text);
  } catch (error) {
    // V8 counts lines and positions from the start of this value, not of the file.
    const reason = (error as Error).message.replace(
      /( in JSON)? at position .*|, (\.\.\.)?".* is not valid JSON$/s,
      '',
    );
    throw new InputError(`invalid JSON (${reason}): ${excerpt(text.trimEnd())}`);
  }
  let compact = '';
  let start = 0;
  for (let at = 0; at < text.length; at++) {
    if (text[at] === '"') {
      at = closingQuote(text, at);
    } else if (text.charCodeAt(at) <= 32) {
      compact += text.slice(start, at);
      start = at + 1;
    }
  }
  return compact + text.slice(start);
}

/** The elements of an array, given as text from `readJson`. */
export function elementsOf(json: string): string[] {
  const children: string[] = [];
  let depth = 0;
  let start = 1;
  for (let at = 1; at < json.length - 1; at++) {
    const character = json[at];
    if (character === '"') at = closingQuote(json, at);
    else if (character === '{' || character === '[') depth++;
    else if (character === '}' || character === ']') depth--;
    else if (depth === 0 && character === ',') {
      children.push(json.slice(start, at));
      start = at + 1;
    }
  }
  return json.length === 2 ? [] : [...children, json.slice(start, -1)];
}

/** The members of an object, given as text from `readJson`, in their order and including duplicates. */
export function membersOf(json: string): [name: string, json: string][] {
  return elementsOf(json).map((member) => {
    const colonAt = closingQuote(member, 0) + 1;
    return [stringOf(member.slice(0, colonAt)), member.slice(colonAt + 1)];
  });
}

/** The content of a JSON string. Refuses half a surrogate pair, which UTF-8 cannot represent. */
export function stringOf(json: string): string {
  if (!json.includes('\\')) return json.slice(1, -1);
  const text: string = JSON.parse(json);
  if (text.isWellFormed()) return text;
  throw new InputError(`${excerpt(json)} contains half of a UTF-16 surrogate pair`);
}

/** The start of a text, for error messages. */
export function excerpt(text: string): string {
  return text.length > 80 ? `${text.slice(0, 80)}...` : text;
}

function closingQuote(json: string, openingAt: number): number {
  for (let at = json.indexOf('"', openingAt + 1); ; at = json.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (json[at - backslashes - 1] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at;
  }
}
