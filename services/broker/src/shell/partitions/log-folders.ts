/**
 * Manages this broker's log directories, one per partition, named by topic ID and partition number. Jobs on one
 * directory run sequentially. A log that is set aside is deleted after a delay (J3, J7), unless it may hold
 * the only copy of committed records.
 */
import { type Clock, type Disk, isDomainError, type Logger } from '@fleetmq/shared';
import { BoundedWall } from '../../domain/bounded-wall.ts';
import type { SetAside } from '../../domain/erasure-status/disk-holders.ts';

export interface LogFoldersOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  /** How long a directory that was set aside is kept. */
  readonly strayRetentionMs: number;
  /** Called before a closed log is removed or set aside. */
  readonly onLeaving?: ((log: LogId) => void) | undefined;
}

export interface LogId {
  readonly topicId: string;
  readonly partition: number;
}

const logsFolder = 'partitions';
const straysFolder = 'strays';
export const keptFolder = 'kept';
const folderName = /^([0-9a-f]{32})-([0-9]{1,10})$/;

export class LogFolders {
  readonly #options: LogFoldersOptions;
  readonly #wall: BoundedWall;
  /** The directories whose removal has not completed, so their logs may still be on disk. */
  readonly #unremoved = new Set<string>();
  /** The most recently queued job of each directory that has one. */
  readonly #jobs = new Map<string, Promise<void>>();

  constructor(options: LogFoldersOptions) {
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
  }

  /** Returns the directory's path relative to the disk's root. */
  pathOf(folder: string): string {
    return pathOfLog(folder);
  }

  /**
   * Completes a pending removal, so that a deleted log does not come back. Call it as a job of this directory before
   * opening a log there.
   */
  async prepare(folder: string): Promise<void> {
    if (this.#unremoved.has(folder)) await this.remove(folder);
  }

  /** The logs on disk. Other names are ignored. */
  async list(): Promise<LogId[]> {
    return (await this.#options.disk.list(logsFolder)).flatMap((name) => logAt(pathOfLog(name)) ?? []);
  }

  /** Returns the logs, and parts of logs, that are in `strays/` and `kept/`. */
  async listSetAside(): Promise<(LogId & SetAside)[]> {
    const { disk, strayRetentionMs } = this.#options;
    const found: (LogId & SetAside)[] = [];
    for (const folder of [straysFolder, keptFolder]) {
      for (const name of await disk.list(folder)) {
        const [log] = name.split('.').flatMap((part) => logAt(pathOfLog(part)) ?? []);
        const expiresMs = folder === keptFolder ? Number.POSITIVE_INFINITY : setAsideMs(name) + strayRetentionMs;
        if (log !== undefined) found.push({ ...log, path: `${folder}/${name}`, expiresMs });
      }
    }
    return found;
  }

  /** Call it as a job of this directory. With `keep`, the log is never deleted. */
  async setAside(folder: string, { keep = false }: { readonly keep?: boolean } = {}): Promise<void> {
    this.#noteLeaving(folder);
    const target = keep ? keptFolder : straysFolder;
    const { disk } = this.#options;
    const path = this.pathOf(folder);
    // If something else has removed the directory, an empty one is set aside.
    await disk.makeFolder(path);
    await disk.makeFolder(target);
    await disk.rename(path, `${target}/${folder}.${this.#wall.latestMs()}`);
    await disk.syncFolder(logsFolder);
    await disk.syncFolder(target);
    if (keep)
      this.#options.logger.error(
        { folder, movedTo: target },
        'keeping a log with committed records that its leader lacks',
      );
  }

  /** Call it as a job of this directory. A removal that fails is retried by `removeOldStrays`. */
  async remove(folder: string): Promise<void> {
    this.#noteLeaving(folder);
    this.#unremoved.add(folder);
    await this.#removeWhole(folder);
    this.#unremoved.delete(folder);
  }

  #noteLeaving(folder: string): void {
    const log = logAt(pathOfLog(folder));
    if (log !== undefined) this.#options.onLeaving?.(log);
  }

  /**
   * Renames the directory durably before deleting its contents, so that a crash cannot leave a partial log where the
   * partition may be opened again. Whatever remains counts as an expired stray. If the disk is too full for the rename,
   * the directory is deleted in place. A partial log is then detected as corrupt, which is better than a disk that
   * stays full because nothing can be deleted.
   */
  async #removeWhole(folder: string): Promise<void> {
    const { disk } = this.#options;
    const path = this.pathOf(folder);
    if ((await disk.list(path)).length === 0) return disk.remove(path);
    const aside = `${straysFolder}/${folder}.0`;
    try {
      await disk.makeFolder(straysFolder);
      await disk.remove(aside);
      await disk.rename(path, aside);
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'DISK_FULL') throw error;
      return disk.remove(path);
    }
    await disk.syncFolder(logsFolder);
    await this.#removeStray(aside);
  }

  /** A power loss must not bring back what the status of an erasure has called gone. */
  async #removeStray(path: string): Promise<void> {
    const { disk } = this.#options;
    await disk.remove(path);
    await disk.syncFolder(straysFolder);
  }

  /** Removes the directories that were set aside long enough ago. Any that fail are retried on the next call. */
  async removeOldStrays(): Promise<void> {
    const { disk, strayRetentionMs } = this.#options;
    for (const folder of this.#unremoved) {
      // The partition may have been assigned to this broker again in the meantime.
      await this.run(folder, async () => (this.#unremoved.has(folder) ? this.remove(folder) : undefined));
    }
    for (const name of (await this.run(straysFolder, () => disk.list(straysFolder))) ?? []) {
      if (this.#wall.earliestMs() - setAsideMs(name) < strayRetentionMs) continue;
      await this.run(name, () => this.#removeStray(`${straysFolder}/${name}`));
    }
  }

  /** Resolves when the directory's jobs have finished, including any jobs that they queued. */
  async settled(folder: string): Promise<void> {
    for (let last = this.#jobs.get(folder); last !== undefined; last = this.#jobs.get(folder)) await last;
  }

  /**
   * Runs the jobs of one directory sequentially. A disk error is logged. Any other error is a bug and ends the process.
   */
  run<Result>(folder: string, job: () => Promise<Result>): Promise<Result | undefined> {
    const before = this.#jobs.get(folder) ?? Promise.resolve();
    const running = before.then(job).catch((error: unknown) => {
      if (!isDomainError(error)) throw error;
      this.#options.logger.error({ folder, code: error.code, reason: error.message }, 'log directory job failed');
      return undefined;
    });
    const settled = running.then(() => {
      if (this.#jobs.get(folder) === settled) this.#jobs.delete(folder);
    });
    this.#jobs.set(folder, settled);
    return running;
  }
}

function setAsideMs(stray: string): number {
  return Number(stray.slice(stray.lastIndexOf('.') + 1)) || 0;
}

export function pathOfLog(folder: string): string {
  return `${logsFolder}/${folder}`;
}

/** Returns the log that has this directory or file. */
export function logAt(path: string): LogId | undefined {
  const match = folderName.exec(path.split('/')[1] ?? '');
  return match === null ? undefined : { topicId: match[1] as string, partition: Number(match[2]) };
}

/** Returns the name of a log's directory. */
export function folderOf(partition: LogId): string {
  return `${partition.topicId}-${partition.partition}`;
}
