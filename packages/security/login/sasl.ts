/**
 * The server's side of the messages of PLAIN (RFC 4616) and SCRAM (RFC 5802, section 7). The parsers throw
 * INVALID_REQUEST and never quote a message, which may contain a password.
 */
import { createHash, createHmac, timingSafeEqual } from 'node:crypto';
import type { ScramCredential } from '@fleetmq/security/scram';
import { DomainError } from '@fleetmq/shared';

const hashes = {
  'SCRAM-SHA-256': { name: 'sha256', bytes: 32 },
  'SCRAM-SHA-512': { name: 'sha512', bytes: 64 },
} as const;

export type ScramMechanism = keyof typeof hashes;

export interface ClientFirst {
  /** The GS2 header, which the final message must repeat. */
  readonly header: string;
  /** The message without that header. */
  readonly bare: string;
  readonly name: string;
  readonly nonce: string;
}

export interface ClientFinal {
  readonly mechanism: ScramMechanism;
  /** The GS2 header in base64. */
  readonly binding: string;
  readonly nonce: string;
  readonly withoutProof: string;
  readonly proof: Uint8Array;
}

const messageBytesMax = 16 * 1024;
const nonce = '[\\x21-\\x2B\\x2D-\\x7E]+';
const extensions = '(?:,[A-Za-z]=[^,\\0]+)*';
const clientFirstPattern = new RegExp(`^([ny],(?:a=([^,]+))?,)(n=([^,]+),r=(${nonce})${extensions})$`);
const clientFinalPattern = new RegExp(
  `^(c=([^,]+),r=(${nonce})${extensions}),p=([A-Za-z\\d+/]{43}=|[A-Za-z\\d+/]{86}==)$`,
);

export function isScramMechanism(name: string): name is ScramMechanism {
  return Object.hasOwn(hashes, name);
}

export function decodeMessage(bytes: Uint8Array): string {
  if (bytes.length > messageBytesMax) throw invalid(`auth_data has ${bytes.length} bytes (limit ${messageBytesMax})`);
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    throw invalid('auth_data is not valid UTF-8');
  }
}

export function parsePlain(message: string): { readonly name: string; readonly password: string } {
  const [actAs, name, password, ...rest] = message.split('\0');
  if (!name || !password || rest.length > 0)
    throw invalid('a PLAIN message is NUL, the user name, NUL and the password');
  return { name: checkName(name, actAs || undefined), password };
}

export function parseClientFirst(message: string): ClientFirst {
  if (message.startsWith('p=')) throw invalid('SCRAM channel binding is not supported: begin the message with "n,,"');
  const [, header, actAs, bare, name, nonce] = clientFirstPattern.exec(message) ?? [];
  if (header === undefined || bare === undefined || name === undefined || nonce === undefined) {
    throw invalid('the first SCRAM message must have the form "n,,n=USER,r=NONCE"');
  }
  if (/=(?!2C|3D)/.test(name)) throw invalid('a SCRAM user name must escape "=" as "=3D" and "," as "=2C"');
  return { header, bare, nonce, name: checkName(unescapeName(name), actAs && unescapeName(actAs)) };
}

export function parseClientFinal(message: string, mechanism: ScramMechanism = 'SCRAM-SHA-256'): ClientFinal {
  const [, withoutProof, binding, nonce, proof] = clientFinalPattern.exec(message) ?? [];
  if (withoutProof === undefined || binding === undefined || nonce === undefined || proof === undefined) {
    throw invalid('the final SCRAM message must have the form "c=biws,r=NONCE,p=PROOF"');
  }
  const { bytes } = hashes[mechanism];
  if (Buffer.byteLength(proof, 'base64') !== bytes) throw invalid(`a proof of ${mechanism} must have ${bytes} bytes`);
  return { mechanism, binding, nonce, withoutProof, proof: Buffer.from(proof, 'base64') };
}

/** Returns the server's final message if the client's proof is correct. The keys must be those of its mechanism. */
export function verifyProof(
  { storedKey, serverKey }: Pick<ScramCredential, 'storedKey' | 'serverKey'>,
  first: ClientFirst,
  serverFirst: string,
  final: ClientFinal,
): string | undefined {
  const hash = hashes[final.mechanism].name;
  const sign = (key: Uint8Array): Buffer =>
    createHmac(hash, key).update(`${first.bare},${serverFirst},${final.withoutProof}`).digest();
  const clientKey = sign(storedKey).map((byte, index) => byte ^ (final.proof[index] as number));
  const isCorrect = timingSafeEqual(createHash(hash).update(clientKey).digest(), storedKey);
  return isCorrect ? `v=${sign(serverKey).toString('base64')}` : undefined;
}

function unescapeName(name: string): string {
  return name.replaceAll('=2C', ',').replaceAll('=3D', '=');
}

function checkName(name: string, actAs: string | undefined): string {
  if (!/^\P{Cc}{1,249}$/u.test(name)) throw invalid('a user name has 1 to 249 printable characters');
  if (actAs !== undefined && actAs !== name) throw invalid('a user cannot log in as another user (authzid)');
  return name;
}

function invalid(message: string): DomainError {
  return new DomainError('INVALID_REQUEST', message);
}
