/** Reads the password of the first administrator. */
import { readFile } from 'node:fs/promises';
import { DomainError } from '@fleetmq/shared';

/** The line break that editors and `echo` add is not part of the password. Throws INVALID_CONFIG. */
export async function readPasswordFile(path: string): Promise<string> {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(await readFile(path)).replace(/\r?\n$/, '');
  } catch (cause) {
    const text = `cannot read security.bootstrap.password-file: ${(cause as Error).message}`;
    throw new DomainError('INVALID_CONFIG', text, { cause });
  }
}
