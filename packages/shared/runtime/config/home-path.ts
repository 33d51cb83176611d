/** Expands `~/` in paths, which a shell does not do in a file, after `--flag=` or in a quoted variable. */
import { existsSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';

/** Earlier releases took `~` for a directory's name. If such a path exists, it may hold data, and it is kept. */
export function expandHome(path: string): string {
  return /^~($|[/\\])/.test(path) && !existsSync(path) ? join(homedir(), path.slice(1)) : path;
}
