/**
 * Validates paths of the Disk port, which are relative to its root and consist of plain names separated by `/`. Names that end
 * in `~` are reserved for the temporary files of atomic writes.
 */
import { DomainError } from '@fleetmq/shared';

const PATH_LENGTH_MAX = 1024;

/** Like `checkedPath`, but also accepts the empty path, which is the root directory. */
export function checkedFolder(path: string): string {
  return path === '' ? path : checkedPath(path);
}

/** FleetMQ builds its own paths, so an invalid one is usually a bug. However, a path may contain a topic name. */
export function checkedPath(path: string): string {
  const valid = path.length <= PATH_LENGTH_MAX && path.split('/').every(isPlainName);
  if (!valid)
    throw new DomainError('STORAGE_FAILED', `${JSON.stringify(path)} is not a valid path inside a data directory`);
  return path;
}

function isPlainName(name: string): boolean {
  return name !== '' && name !== '.' && name !== '..' && !/[\\~]/.test(name) && !name.includes('\0');
}
