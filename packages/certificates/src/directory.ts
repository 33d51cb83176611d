/**
 * A directory of certificates: `ca.crt` and `ca.key`, and `NAME.crt` and `NAME.key` for each node or client. Only their
 * owner can read keys, unless root replaces one that its group could read. Files are replaced atomically, because running nodes reload them.
 */
import { createPrivateKey, randomUUID } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { type FileHandle, mkdir, open, readFile, rm } from 'node:fs/promises';
import * as path from 'node:path';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { parseCertificates } from '@fleetmq/shared/runtime/identity';
import { renameWhenClosed } from '@fleetmq/shared/runtime/rename';
import type { Authority, Certificate } from './issue.ts';

export interface PemFiles {
  readonly certFile: string;
  readonly keyFile: string;
}

export function directoryFiles(directory: string, name: string): PemFiles {
  return { certFile: path.join(directory, `${name}.crt`), keyFile: path.join(directory, `${name}.key`) };
}

/** @throws DomainError INVALID_CONFIG if the directory has a CA, since replacing it would invalidate every certificate. */
export async function saveAuthority(directory: string, authority: Authority): Promise<PemFiles> {
  const files = directoryFiles(directory, 'ca');
  const existing = Object.values(files).find((file) => existsSync(file));
  if (existing !== undefined) {
    throw new DomainError('INVALID_CONFIG', `${existing} already exists: create a new CA in another directory`);
  }
  await saveCertificate(files, authority);
  return files;
}

/** Reads the CA that `ca.key` belongs to. During a rotation, `ca.crt` holds other CAs as well. */
export async function loadAuthority(directory: string): Promise<Authority> {
  const { certFile, keyFile } = directoryFiles(directory, 'ca');
  try {
    const key = await readFile(keyFile, 'utf8');
    const privateKey = createPrivateKey(key);
    const own = parseCertificates(await readFile(certFile, 'utf8')).find((each) => each.checkPrivateKey(privateKey));
    if (own !== undefined) return { cert: own.toString(), key };
    throw new DomainError('INVALID_CONFIG', `${keyFile} is not the key of any certificate in ${certFile}`);
  } catch (error) {
    if (isDomainError(error)) throw error;
    const { code, path: file, message } = error as NodeJS.ErrnoException;
    const cause = code === 'ENOENT' ? `${file} does not exist; create a CA with "fleetmq certs ca"` : message;
    throw new DomainError('INVALID_CONFIG', `cannot read the CA in ${directory}: ${cause}`, { cause: error });
  }
}

/** Replaces any existing files. */
export async function saveCertificate(files: PemFiles, { cert, key }: Certificate): Promise<void> {
  await replaceFile(files.keyFile, key, 0o600);
  await replaceFile(files.certFile, cert, 0o644);
}

export async function replaceFile(file: string, text: string, mode: number): Promise<void> {
  const temporary = `${file}.${randomUUID()}.tmp`;
  try {
    await mkdir(path.dirname(file), { recursive: true });
    await writeReplacement(temporary, file, text, mode);
    await renameWhenClosed(temporary, file);
  } catch (error) {
    await rm(temporary, { force: true }).catch(() => undefined);
    const { code } = error as NodeJS.ErrnoException;
    throw new DomainError('INVALID_CONFIG', `cannot write ${file}: ${code}`, { cause: error });
  }
}

async function writeReplacement(temporary: string, file: string, text: string, mode: number): Promise<void> {
  await using handle = await open(temporary, 'wx', mode);
  await handle.writeFile(text);
  // Root may lack the capability, as in a container. The file then stays its own.
  if (process.geteuid?.() === 0) await keepReadable(handle, file, mode).catch(() => undefined);
  await handle.sync();
}

/** A service must still be able to read a key that root has renewed, or has created in the service's directory. */
async function keepReadable(handle: FileHandle, file: string, mode: number): Promise<void> {
  const replaced = statSync(file, { throwIfNoEntry: false });
  const groupMayRead = (replaced?.mode ?? 0) & 0o040;
  if (replaced !== undefined) await handle.chmod(mode | groupMayRead);
  const { uid, gid } = replaced ?? statSync(path.dirname(file));
  await handle.chown(uid, gid);
}
