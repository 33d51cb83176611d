/**
 * Decides whether the data directory is still the one that this process opened. The lock file identifies it: the process
 * keeps that file open, so the system cannot reuse its inode, and a copy or another mount has a different one.
 *
 * A loss is permanent for this process, because only recovery can tell what a directory that has come back contains. An
 * error from the file system is never taken for a loss.
 */
import { DomainError, isDomainError } from '../errors/errors.ts';
import type { Disk, FileStatus, Logger } from '../ports/ports.ts';

export type StatDisk = Disk & Required<Pick<Disk, 'stat'>>;

export interface DirectoryWatchOptions {
  readonly disk: StatDisk;
  /** Names the directory in messages, as in "the data directory /data of broker 1". */
  readonly name: string;
  readonly logger: Logger;
  /** Aborted with the loss. The nodes of one process share it, because none can restart without the others' data. */
  readonly losing: AbortController;
}

const lockName = 'lock';
const metaName = 'meta.json';

export class DirectoryWatch {
  readonly #options: DirectoryWatchOptions;
  /** Undefined for a private disk, which has no lock. */
  #lock: FileStatus | undefined;
  #metaText = '';
  #ownLoss: DomainError | undefined;

  constructor(options: DirectoryWatchOptions) {
    this.#options = options;
  }

  /** The loss of this directory, as opposed to that of another node in the same process. */
  get ownLoss(): DomainError | undefined {
    return this.#ownLoss;
  }

  /** Records the directory's identity. Call it at the start, and after `meta.json` has been rewritten. */
  async learn(): Promise<void> {
    const { disk } = this.#options;
    this.#lock ??= await disk.stat(lockName);
    this.#metaText = new TextDecoder().decode(await disk.readFile(metaName));
  }

  /** Throws STORAGE_FAILED if a loss is known. */
  assertNotLost(): void {
    this.#options.losing.signal.throwIfAborted();
  }

  /** Looks at the directory, and throws STORAGE_FAILED if it is lost. `lock` takes one system call, and `all` three. */
  async assertInPlace(depth: 'lock' | 'all'): Promise<void> {
    this.assertNotLost();
    try {
      if (depth === 'all' || (await this.#lockProblem()) !== undefined) await this.check();
    } catch (error) {
      // The periodic check reports this error, and the caller's own operation fails if the cause affects it.
      if (!isDomainError(error)) throw error;
    }
    this.assertNotLost();
  }

  /** Rejects only if the file system returns an error. */
  async check(): Promise<void> {
    if (this.#ownLoss !== undefined) return;
    const problem = await this.#problem();
    if (problem !== undefined) this.lose(problem);
  }

  lose(problem: string): void {
    if (this.#ownLoss !== undefined) return;
    const { name, logger, losing } = this.#options;
    this.#ownLoss = new DomainError('STORAGE_FAILED', `${name} is lost: ${problem}`);
    // The node does not start without meta.json, and this may be its last copy.
    const fields = { reason: this.#ownLoss.message, metaJson: this.#metaText };
    logger.error(fields, 'the data directory is lost; this node accepts no more writes until it is restarted');
    losing.abort(this.#ownLoss);
  }

  async #problem(): Promise<string | undefined> {
    const { disk } = this.#options;
    if ((await disk.stat('')) === undefined)
      return 'it was deleted, moved or unmounted, or its path now leads elsewhere';
    const [lockProblem, meta] = [await this.#lockProblem(), await disk.stat(metaName)];
    if (meta !== undefined) return lockProblem;
    return lockProblem === undefined ? `its file ${metaName} is missing` : 'it was emptied, replaced or unmounted';
  }

  async #lockProblem(): Promise<string | undefined> {
    const before = this.#lock;
    if (before === undefined) return undefined;
    const now = await this.#options.disk.stat(lockName);
    if (now === undefined) return `its file ${lockName} is missing`;
    if (now.device !== before.device || !isSameFile(now, before)) return `it was replaced, or its file ${lockName} was`;
    this.#lock = now;
    return undefined;
  }
}

/** Some network and FUSE file systems renumber their inodes, so equal sizes and times count as the same file too. */
export function isSameFile(left: FileStatus, right: FileStatus): boolean {
  return left.inode === right.inode || left.stamp === right.stamp;
}
