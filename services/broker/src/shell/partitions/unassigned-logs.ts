/**
 * Tracks the logs on this broker's disk that the metadata does not assign to it. Such a log may belong to a topic that
 * was deleted while the broker was down, or it may be the only copy of a topic that the controllers have lost. It
 * therefore stays where it is, ready to be opened again, until the controllers confirm that a command removed it.
 */
import type { Logger } from '@fleetmq/shared';
import { folderOf, type LogFolders, type LogId } from './log-folders.ts';

interface UnassignedLogsOptions {
  readonly folders: LogFolders;
  readonly logger: Logger;
}

export class UnassignedLogs {
  readonly #options: UnassignedLogsOptions;
  /** Keyed by directory name. */
  readonly #logs = new Map<string, LogId>();
  readonly #warned = new Set<string>();

  constructor(options: UnassignedLogsOptions) {
    this.#options = options;
  }

  list(): readonly LogId[] {
    return [...this.#logs.values()];
  }

  add({ topicId, partition }: LogId): void {
    this.#logs.set(folderOf({ topicId, partition }), { topicId, partition });
  }

  /** Call this when the log is assigned again or has been deleted. */
  forget(log: LogId): void {
    this.#logs.delete(folderOf(log));
    this.#warned.delete(folderOf(log));
  }

  /** Forgets the logs that an operator has deleted. */
  async refresh(): Promise<void> {
    if (this.#logs.size === 0) return;
    const { folders } = this.#options;
    const before = this.list();
    const onDisk = await folders.run('', () => folders.list());
    if (onDisk === undefined) return;
    const names = new Set(onDisk.map(folderOf));
    for (const log of before) if (!names.has(folderOf(log))) this.forget(log);
  }

  /** The controllers have confirmed the removal of these logs among the `reported` ones. */
  onChecked(reported: readonly LogId[], removed: readonly LogId[]): void {
    const { folders, logger } = this.#options;
    for (const log of removed) {
      const folder = folderOf(log);
      if (!this.#logs.has(folder)) continue;
      this.forget(log);
      logger.info({ folder }, 'setting aside the log of a replica that was removed');
      void folders.run(folder, () => folders.setAside(folder));
    }
    for (const folder of reported.map(folderOf)) {
      if (!this.#logs.has(folder) || this.#warned.has(folder)) continue;
      this.#warned.add(folder);
      logger.warn(
        { folder: folders.pathOf(folder) },
        'keeping a log that the controllers neither assign to this broker nor remember removing; they may have lost metadata',
      );
    }
  }
}
