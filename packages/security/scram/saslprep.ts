/**
 * Normalizes passwords and user names with the mappings of SASLprep (RFC 4013), so that every SCRAM implementation derives the same
 * keys from them. Of the prohibited characters, only control characters are refused. The other prohibitions need large
 * Unicode 3.2 tables and would rule out emoji, and they never change the result for a password that they allow.
 */
import { DomainError } from '@fleetmq/shared';

/** Table B.1 of RFC 3454. */
const mappedToNothing = /\u00AD|\u034F|\u1806|[\u180B-\u180D]|[\u200B-\u200D]|\u2060|[\uFE00-\uFE0F]|\uFEFF/g;
/** Table C.1.2 of RFC 3454. */
const nonAsciiSpace = /[\u00A0\u1680\u2000-\u200A\u202F\u205F\u3000]/g;

/** The mappings alone, which refuse nothing. */
export function saslMap(text: string): string {
  return text.replace(mappedToNothing, '').replace(nonAsciiSpace, ' ').normalize('NFKC');
}

/** Throws INVALID_REQUEST, without quoting the password. */
export function saslprep(password: string): string {
  const prepared = saslMap(password);
  if (prepared === '') throw new DomainError('INVALID_REQUEST', 'the password is empty');
  if (/[\p{Cc}\p{Cs}]/u.test(prepared)) {
    const text = 'the password contains a control character, such as a line break, or is not valid Unicode';
    throw new DomainError('INVALID_REQUEST', text);
  }
  return prepared;
}
