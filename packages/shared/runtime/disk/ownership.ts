/**
 * Keeps a service's directories usable after root has run a service's command in them, as an operator does with sudo. Such a
 * process stays root, because it may need files or ports that only root can use. When it exits, whatever it has written in the
 * directory goes to the directory's owner.
 *
 * That owner can rename things meanwhile, so a file outside the directory must never change hands: no link is followed, a file
 * with several names is skipped, and each directory is pinned as the working directory while its entries change.
 */
import { existsSync, lchownSync, lstatSync, readdirSync, realpathSync, type Stats, statSync } from 'node:fs';
import { dirname, join, relative, resolve, sep } from 'node:path';
import type { Logger } from '@fleetmq/shared';

interface Transfer {
  readonly uid: number;
  readonly gid: number;
  /** Files that have not changed since then are not this process's, and keep their owner. */
  readonly sinceMs: number;
}

/** File times are coarser than the clock. */
const timeSlackMs = 2_000;

/** Call this before anything is written. A directory that does not exist yet goes to the owner of its nearest parent. */
export function keepOwnership(directory: string, logger: Logger): void {
  if (process.geteuid?.() !== 0) return;
  const path = resolve(directory);
  let existing = path;
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing);
  const { uid, gid } = statSync(existing);
  if (uid === 0) return;
  const transfer = { uid, gid, sinceMs: Date.now() - timeSlackMs };
  const [firstCreated = ''] = relative(existing, path).split(sep);
  const top = join(realpathSync(existing), firstCreated);
  const repair = `chown -R ${uid}:${gid} ${top}`;
  const text = `running as root, so the new files in ${top} go to user ${uid} when this process exits`;
  logger.warn({}, `${text}; if it is killed, run ${repair}`);
  process.on('exit', () => {
    try {
      if (existsSync(top)) giveDirectory(top, transfer);
    } catch (error) {
      logger.error({ error }, `some files still belong to root: run ${repair}`);
    }
  });
}

function giveDirectory(realPath: string, transfer: Transfer): void {
  process.chdir(realPath);
  if (process.cwd() !== realPath) throw new Error(`${realPath} has been replaced by a link`);
  const directories: string[] = [];
  for (const name of ['.', ...readdirSync('.')]) {
    // Other nodes may be deleting files in a shared store.
    const stats = lstatSync(name, { throwIfNoEntry: false });
    if (stats === undefined || name === 'lost+found') continue;
    if (stats.isDirectory() && name !== '.') directories.push(name);
    else if (isWrittenByRoot(stats, transfer)) lchownSync(name, transfer.uid, transfer.gid);
  }
  for (const name of directories) giveDirectory(join(realPath, name), transfer);
}

function isWrittenByRoot(stats: Stats, { sinceMs }: Transfer): boolean {
  return stats.uid === 0 && stats.ctimeMs >= sinceMs && (stats.isDirectory() || stats.nlink === 1);
}
