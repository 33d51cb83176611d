/**
 * Validates paths of the Disk port, which are relative to its root and consist of plain names separated by `/`. Names that end
 * in `~` are reserved for the temporary files of atomic writes.
 */
import { DomainError } from '@fleetmq/shared';

const PATH_LENGTH_MAX = 1024;

/** Like `checkedPath`; the empty path is the root folder. */
export function checkedFolder(path: string): string {
  return path === '' ? path : checkedPath(path);
}

/** Paths are made by this product's code, so a bad one is a bug, except that names of topics may have found their way in. */
export function checkedPath(path: string): string {
  const valid = path.length <= PATH_LENGTH_MAX && path.split('/').every(isPlainName);
  if (!valid)
    throw new DomainError('STORAGE_FAILED', `${JSON.stringify(path)} is not a valid path inside a data directory`);
  return path;
}

function isPlainName(name: string): boolean {
  return name !== '' && name !== '.' && name !== '..' && !/[\\~]/.test(name) && !name.includes('\0');
}
