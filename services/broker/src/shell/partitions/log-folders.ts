/**
 * Manages this broker's log directories, one per partition, named by topic ID and partition number. Jobs on one
 * directory run sequentially. A log that is set aside is deleted after a delay (J3, J7), unless it may hold
 * the only copy of committed records.
 */
import { type Clock, type Disk, isDomainError, type Logger } from '@fleetmq/shared';
import { BoundedWall } from '../../domain/bounded-wall.ts';

export interface LogFoldersOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  /** A folder that was put aside is removed after this. */
  readonly strayRetentionMs: number;
}

export interface LogId {
  readonly topicId: string;
  readonly partition: number;
}

const logsFolder = 'partitions';
const straysFolder = 'strays';
const keptFolder = 'kept';
const folderName = /^([0-9a-f]{32})-([0-9]{1,10})$/;

export class LogFolders {
  readonly #options: LogFoldersOptions;
  readonly #wall: BoundedWall;
  /** Their logs were to go, and may still be there. */
  readonly #unremoved = new Set<string>();
  /** The last job of each folder that has one. */
  readonly #jobs = new Map<string, Promise<void>>();

  constructor(options: LogFoldersOptions) {
    this.#options = options;
    this.#wall = new BoundedWall(options.clock);
  }

  /** Path of a folder, below the disk's root. */
  pathOf(folder: string): string {
    return `${logsFolder}/${folder}`;
  }

  /** To be called as a job of this folder, before a log is opened in it: one that was to go does not come back. */
  async prepare(folder: string): Promise<void> {
    if (this.#unremoved.has(folder)) await this.remove(folder);
  }

  /** The logs on disk. Other names are ignored. */
  async list(): Promise<LogId[]> {
    return (await this.#options.disk.list(logsFolder)).flatMap((name) => {
      const match = folderName.exec(name);
      return match === null ? [] : [{ topicId: match[1] as string, partition: Number(match[2]) }];
    });
  }

  /** Call it as a job of this folder. With `keep`, the log is never deleted. */
  async setAside(folder: string, { keep = false }: { readonly keep?: boolean } = {}): Promise<void> {
    const target = keep ? keptFolder : straysFolder;
    const { disk } = this.#options;
    const path = this.pathOf(folder);
    // What somebody else has removed leaves an empty one.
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

  /** To be called as a job of this folder. When it fails, it is tried again with the strays. */
  async remove(folder: string): Promise<void> {
    this.#unremoved.add(folder);
    await this.#removeWhole(folder);
    this.#unremoved.delete(folder);
  }

  /**
   * First its name goes, durably, and then what it holds: a crash in between must not leave half of a log where the partition may come
   * back to. What is left aside is a stray that is old enough. Where a full disk has no room for the new name, it goes at once: half of a
   * log is found damaged, but a disk that stays full because nothing can be deleted is worse.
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
    await disk.remove(aside);
  }

  /** Removes what was put aside long enough ago, as far as the disk lets it: what is left is tried again the next time. */
  async removeOldStrays(): Promise<void> {
    const { disk, strayRetentionMs } = this.#options;
    for (const folder of this.#unremoved) {
      // Its partition may have come back meanwhile.
      await this.run(folder, async () => (this.#unremoved.has(folder) ? this.remove(folder) : undefined));
    }
    for (const name of (await this.run(straysFolder, () => disk.list(straysFolder))) ?? []) {
      const since = Number(name.slice(name.lastIndexOf('.') + 1));
      if (this.#wall.earliestMs() - since < strayRetentionMs) continue;
      await this.run(name, () => disk.remove(`${straysFolder}/${name}`));
    }
  }

  /** Resolves when the jobs on this folder are over, and those that they have begun. */
  async settled(folder: string): Promise<void> {
    for (let last = this.#jobs.get(folder); last !== undefined; last = this.#jobs.get(folder)) await last;
  }

  /** Runs jobs on one folder one after the other. A failure of the disk is logged; any other is a bug and ends the process. */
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

/** The folder of a partition's log. */
export function folderOf(partition: LogId): string {
  return `${partition.topicId}-${partition.partition}`;
}
