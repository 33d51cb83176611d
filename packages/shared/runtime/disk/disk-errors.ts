/**
 * Converts file system errors to DomainErrors, with the original as the cause. A full disk and too many open files are
 * distinguished from a failing disk.
 */

import { DomainError, type ErrorName, isDomainError } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared/internal';

const names: Readonly<Record<string, ErrorName>> = {
  ENOSPC: 'DISK_FULL',
  EDQUOT: 'DISK_FULL',
  EMFILE: 'LIMIT_EXCEEDED',
  ENFILE: 'LIMIT_EXCEEDED',
};

export function diskError(operation: string, path: string, cause: unknown): DomainError {
  const detail = cause instanceof Error ? cause.message : String(cause);
  const text = `cannot ${operation} ${path === '' ? 'the data directory' : path}: ${detail}`;
  if (isOutOfFiles(cause)) return new LimitExceeded(text, { cause, setting: 'LimitNOFILE', isFull: true });
  return new DomainError(names[errnoOf(cause) ?? ''] ?? 'STORAGE_FAILED', text, { cause });
}

/** Whether the process or the machine has reached its open file limit. */
export function isOutOfFiles(error: unknown): boolean {
  return names[errnoOf(isDomainError(error) ? error.cause : error) ?? ''] === 'LIMIT_EXCEEDED';
}

/** Returns the error's code, such as `ENOENT`, if it has one. */
export function errnoOf(error: unknown): string | undefined {
  if (!(error instanceof Error) || !('code' in error)) return undefined;
  return typeof error.code === 'string' ? error.code : undefined;
}
