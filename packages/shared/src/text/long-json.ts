/**
 * Encodes JSON that has the text of a large record. Escapes can make such a text six times as long, and `JSON.stringify` and
 * its encoding would each allocate all of that. Here only the result is allocated, as one buffer.
 */

/** A text from this length on is encoded in chunks. */
export const longJsonLength: number = 256 * 1024;
const chunkLength = 16 * 1024;
const encoder = new TextEncoder();

/** Returns the pieces of the JSON. Each long string is a piece of its own, and never the first of an array or object. */
export function encodeJson(value: unknown): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  let text = '';
  const write = (part: unknown): void => {
    if (typeof part === 'string' && part.length >= longJsonLength) {
      pieces.push(encoder.encode(text), encodeJsonString(part));
      text = '';
    } else if (typeof part !== 'object' || part === null) {
      text += JSON.stringify(part);
    } else {
      const isArray = Array.isArray(part);
      text += isArray ? '[' : '{';
      for (const [index, [name, member]] of Object.entries(part).entries()) {
        if (index > 0) text += ',';
        if (!isArray) text += `${JSON.stringify(name)}:`;
        write(member);
      }
      text += isArray ? ']' : '}';
    }
  };
  write(value);
  return [...pieces, encoder.encode(text)];
}

/** Returns the string in JSON, with its quotes. */
export function encodeJsonString(text: string): Uint8Array {
  const scratch = new Uint8Array(6 * chunkLength);
  let length = 0;
  for (const chunk of escapedChunks(text)) length += encoder.encodeInto(chunk, scratch).written;
  const bytes = new Uint8Array(length);
  let at = 0;
  for (const chunk of escapedChunks(text)) at += encoder.encodeInto(chunk, bytes.subarray(at)).written;
  return bytes;
}

/** A surrogate pair that two chunks divide becomes two escapes, which mean the same. */
function* escapedChunks(text: string): Generator<string> {
  yield '"';
  for (let at = 0; at < text.length; at += chunkLength)
    yield JSON.stringify(text.slice(at, at + chunkLength)).slice(1, -1);
  yield '"';
}
