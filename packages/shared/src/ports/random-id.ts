/** Generates random IDs. */
import type { Random } from './ports.ts';

/** Returns `bytes` random bytes (default 16) in hexadecimal. */
export function randomId(random: Random, bytes = 16): string {
  return Array.from(random.bytes(bytes), (byte) => byte.toString(16).padStart(2, '0')).join('');
}
