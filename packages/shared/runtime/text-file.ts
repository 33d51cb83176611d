/** Turns the bytes of a file that a person has saved into text. It never guesses an encoding, and never replaces invalid bytes. */
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';

export { getBOMEncoding };

/** Reads UTF-8, or UTF-16 with a byte order mark. The error's message completes "cannot read the file: ...". */
export function decodeFile(bytes: Uint8Array): string {
  const decoder = new TextDecoder(getBOMEncoding(bytes) ?? 'utf-8', { fatal: true });
  try {
    const text = decoder.decode(bytes);
    // UTF-16 without a byte order mark, and UTF-32, can decode without an error, but then have NUL characters.
    if (!text.includes('\0')) return text;
  } catch {
    // Reported below.
  }
  throw new Error('it is not UTF-8, or UTF-16 with a byte order mark; save it as UTF-8');
}
