/** Expands `~/` in paths, which a shell does not do in a file, after `--flag=` or in a quoted variable. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { DomainError } from '@fleetmq/shared';

/**
 * Earlier releases took `~` for a directory's name. If such a path exists, it may hold data, and it is kept.
 * @throws DomainError INVALID_CONFIG for `~USER/`, because Node cannot look up another user's home directory.
 */
export function expandHome(path: string): string {
  if (!path.startsWith('~') || existsSync(path)) return path;
  const [, user] = /^~([\w.-]+)[/\\]/.exec(path) ?? [];
  if (user !== undefined) {
    const advice = `write the full path, or ./${path} for a directory that is named ~${user}`;
    throw new DomainError('INVALID_CONFIG', `cannot expand ~${user} in ${path}: ${advice}`);
  }
  return /^~($|[/\\])/.test(path) ? join(homedir(), path.slice(1)) : path;
}
