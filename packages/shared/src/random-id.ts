/** Generates random IDs. */
import type { Random } from './ports.ts';

/** `bytes` random bytes as hexadecimal digits, two for each. Default 16 bytes. */
export function randomId(random: Random, bytes = 16): string {
  return Array.from(random.bytes(bytes), (byte) => byte.toString(16).padStart(2, '0')).join('');
}
