/**
 * Converts file system errors to DomainErrors, with the original as the cause. A full disk and too many open files are
 * distinguished from a failing disk.
 */

import { DomainError, type ErrorName, isDomainError, LimitExceeded, shortages } from '@fleetmq/shared';
import { errnoOf } from '../host/errno.ts';
import { noteShortage } from '../host/shortage-log.ts';

export { errnoOf };

const names: Readonly<Record<string, ErrorName>> = {
  ENOSPC: 'DISK_FULL',
  EDQUOT: 'DISK_FULL',
  EMFILE: 'LIMIT_EXCEEDED',
  ENFILE: 'LIMIT_EXCEEDED',
};

export function diskError(operation: string, path: string, cause: unknown): DomainError {
  const detail = cause instanceof Error ? cause.message : String(cause);
  const shortage = noteShortage(cause);
  // The system's message for these two does not name the cause.
  const hint = shortage === shortages.inodes || shortage === shortages.quota ? ` (the node ${shortage.state})` : '';
  const text = `cannot ${operation} ${path === '' ? 'the data directory' : path}: ${detail}${hint}`;
  if (isOutOfFiles(cause)) return new LimitExceeded(text, { cause, setting: shortage?.setting, isFull: true });
  return new DomainError(names[errnoOf(cause) ?? ''] ?? 'STORAGE_FAILED', text, { cause });
}

/** Whether the process or the machine has reached its open file limit. */
export function isOutOfFiles(error: unknown): boolean {
  return names[errnoOf(isDomainError(error) ? error.cause : error) ?? ''] === 'LIMIT_EXCEEDED';
}
