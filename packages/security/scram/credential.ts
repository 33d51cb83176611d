/** Derives the keys of SCRAM-SHA-256 or SCRAM-SHA-512 from a password (RFC 5802, section 3). */
import { DomainError } from '@fleetmq/shared';
import { saslprep } from './saslprep.ts';

export const scramMechanism = 'SCRAM-SHA-256';

/** PBKDF2 iteration counts. RFC 7677 sets the minimum, and the maximum limits the work that a server can demand. */
export const scramIterations = { min: 4_096, default: 600_000, max: 10_000_000 } as const;

const hashBits = { 'SHA-256': 256, 'SHA-512': 512 } as const;

type Hash = keyof typeof hashBits;

export type Bytes = Uint8Array<ArrayBuffer>;

/** What a server stores instead of the password. These are the fields of UpsertScramUser. */
export interface ScramCredential {
  readonly iterations: number;
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
}

export interface ScramKeys {
  readonly clientKey: Bytes;
  readonly storedKey: Bytes;
  readonly serverKey: Bytes;
}

/** The default salt is 16 random bytes, and the default hash SHA-256. Throws INVALID_REQUEST for an invalid password or iteration count. */
export async function deriveCredential(
  password: string,
  options: {
    readonly iterations?: number | undefined;
    readonly salt?: Uint8Array | undefined;
    readonly hash?: Hash | undefined;
  } = {},
): Promise<ScramCredential> {
  const { iterations = scramIterations.default, salt = crypto.getRandomValues(new Uint8Array(16)) } = options;
  if (!isIterationCount(iterations)) {
    throw new DomainError('INVALID_REQUEST', `iterations must be 4,096 to 10,000,000, not ${iterations}`);
  }
  const { storedKey, serverKey } = await deriveKeys(password, salt, iterations, options.hash);
  return { iterations, salt, storedKey, serverKey };
}

export function isIterationCount(count: number): boolean {
  return Number.isInteger(count) && count >= scramIterations.min && count <= scramIterations.max;
}

export async function deriveKeys(
  password: string,
  salt: Uint8Array,
  iterations: number,
  hash: Hash = 'SHA-256',
): Promise<ScramKeys> {
  const key = await subtle().importKey('raw', utf8(saslprep(password)), 'PBKDF2', false, ['deriveBits']);
  const parameters = { name: 'PBKDF2', hash, salt: Uint8Array.from(salt), iterations };
  const saltedPassword = new Uint8Array(await subtle().deriveBits(parameters, key, hashBits[hash]));
  const clientKey = await hmac(saltedPassword, 'Client Key', hash);
  const storedKey = new Uint8Array(await subtle().digest(hash, clientKey));
  return { clientKey, storedKey, serverKey: await hmac(saltedPassword, 'Server Key', hash) };
}

export async function hmac(secret: Bytes, text: string, hash: Hash = 'SHA-256'): Promise<Bytes> {
  const key = await subtle().importKey('raw', secret, { name: 'HMAC', hash }, false, ['sign']);
  return new Uint8Array(await subtle().sign('HMAC', key, utf8(text)));
}

export function utf8(text: string): Bytes {
  return new TextEncoder().encode(text);
}

function subtle(): SubtleCrypto {
  if (crypto.subtle !== undefined) return crypto.subtle;
  const text = 'passwords need WebCrypto, which browsers provide only to pages served over HTTPS or from localhost';
  throw new DomainError('INVALID_CONFIG', text);
}
