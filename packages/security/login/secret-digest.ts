/** Hashes a random secret for storage. Unlike a password, it cannot be guessed, so it needs no salt or stretching. */
import { hash } from 'node:crypto';

export function secretDigest(secret: Uint8Array | string): string {
  return hash('sha256', secret, 'hex');
}
