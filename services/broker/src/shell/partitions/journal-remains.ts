/**
 * Tracks the logs that have left this broker while the journal may still have their records. No replica confirms the removal of
 * those, so they are holders until the next scrub. After a crash, they could be any logs.
 */
import type { Journal } from '@fleetmq/log';
import { folderOf, type LogId } from './log-folders.ts';

export class JournalRemains {
  readonly #journal: Pick<Journal, 'hasFiles' | 'scrub'>;
  /** By directory name. */
  readonly #logs = new Map<string, LogId>();
  #isUnknown: boolean;

  /** Call this before any log is opened. */
  constructor(journal: Pick<Journal, 'hasFiles' | 'scrub'>) {
    this.#journal = journal;
    this.#isUnknown = journal.hasFiles;
  }

  /** The log must be closed. */
  note(log: LogId): void {
    if (this.#journal.hasFiles) this.#logs.set(folderOf(log), { ...log });
  }

  mayHave(isWanted: (log: LogId) => boolean): boolean {
    return this.#isUnknown || [...this.#logs.values()].some(isWanted);
  }

  /** Scrubs the journal if there is a reason. */
  async remove(): Promise<void> {
    const noted = [...this.#logs];
    if (noted.length === 0 && !this.#isUnknown) return;
    await this.#journal.scrub();
    this.#isUnknown = false;
    for (const [folder, log] of noted) if (this.#logs.get(folder) === log) this.#logs.delete(folder);
  }
}
