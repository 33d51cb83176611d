/**
 * Notices when a node's data directory, or a file in it, is deleted or replaced under the running process. Writes to an
 * open file keep succeeding then, although the next start would not find them.
 *
 * A lost directory ends all writes (directory-watch.ts). The process stays up, because its descriptors may hold the only
 * copy of the data, and a supervisor would restart it as an empty node. A single file is restored if the node still has
 * its content (guarded-file.ts), and is otherwise reported to its owner.
 *
 * Every second, this checks the directory, each file that was written, and a share of the others. Nothing is checked on
 * the path of a write. On a disk without `stat`, it does nothing.
 */

import { mapConcurrently } from '../async/map-concurrently.ts';
import type { Finding } from '../conditions/condition.ts';
import type { Conditions } from '../conditions/conditions.ts';
import { SupervisedTask } from '../conditions/supervised-task.ts';
import { type DomainError, isDomainError } from '../errors/errors.ts';
import type { Clock, Disk, Logger, Timers } from '../ports/ports.ts';
import { DirectoryWatch, type StatDisk } from './directory-watch.ts';
import { type FileRole, GuardedDisk } from './guarded-disk.ts';
import type { FileProblem, GuardedFile } from './guarded-file.ts';

export interface StorageGuardOptions {
  readonly disk: Disk;
  /** The directory's path, for messages. */
  readonly path: string;
  readonly roleOf: (path: string) => FileRole;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly conditions: Conditions;
  /** Shared by the nodes of one process, so that all stop writing when one loses its directory. */
  readonly dataLoss?: AbortController | undefined;
}

const checkMs = 1_000;
const settleMs = 500;
const restoredForMs = 3_600_000;
/** More would keep writes waiting for a thread. */
const checksAtOnce = 2;
const checksPerRoundMin = 32;
/** The number of rounds in which every open file, and every closed one, is checked however many there are. */
const roundsPerPass = { open: 60, closed: 300 };

export class StorageGuard implements AsyncDisposable {
  /** The disk that the node must use. */
  readonly disk: Disk;
  /** Aborts with a STORAGE_FAILED error when the directory is lost. */
  readonly lost: AbortSignal;
  /** Receives a file whose content is gone. By default, the whole directory then counts as lost. */
  onFileLost = (path: string, problem: FileProblem): void => this.#directory.lose(`${path} was ${problem}`);
  readonly #options: StorageGuardOptions;
  readonly #directory: DirectoryWatch;
  readonly #files: GuardedDisk;
  readonly #written = new Set<GuardedFile>();
  readonly #unrestored = new Set<GuardedFile>();
  readonly #openFiles = new Sweep(roundsPerPass.open, () => this.#files.files().filter(({ isOpen }) => isOpen));
  readonly #closedFiles = new Sweep(roundsPerPass.closed, () => this.#files.files().filter(({ isOpen }) => !isOpen));
  readonly #tasks: SupervisedTask[] = [];
  #settled: Promise<void> | undefined;

  private constructor(options: StorageGuardOptions) {
    const { path, logger, conditions, dataLoss: losing = new AbortController() } = options;
    const disk = options.disk as StatDisk;
    const name = `the data directory ${path} of ${conditions.node}`;
    this.#options = options;
    this.lost = losing.signal;
    this.#directory = new DirectoryWatch({ disk, name, logger, losing });
    this.#files = new GuardedDisk(
      {
        disk,
        directory: this.#directory,
        written: this.#written,
        settle: () => this.#settle(),
        onRestored: (file, problem) => this.#onRestored(file, problem),
        onUnrestored: (file) => this.#onUnrestored(file),
        onLost: (file, problem) => this.#onLost(file, problem),
      },
      options.roleOf,
    );
    this.disk = options.disk.stat === undefined ? options.disk : this.#files;
  }

  static async open(options: StorageGuardOptions): Promise<StorageGuard> {
    const guard = new StorageGuard(options);
    if (options.disk.stat !== undefined) await guard.#start();
    return guard;
  }

  /** Why the node must accept no new writes, or undefined. */
  get problem(): DomainError | undefined {
    if (this.lost.aborted) return this.lost.reason as DomainError;
    return this.#unrestored.size === 0 ? undefined : this.#failures()[0];
  }

  /** Runs a change of `meta.json`, which does not pass through `disk`. */
  async changeMeta(change: () => Promise<void>): Promise<void> {
    if (this.disk !== this.#files) return change();
    await this.#directory.assertInPlace('all');
    await change();
    await this.#directory.learn();
  }

  /** Checks a directory's files for the last time, because the node has stopped using them and an operator may change them. */
  async release(folder: string): Promise<void> {
    const { roleOf } = this.#options;
    await this.#checkAll(this.#files.filesIn(folder).filter(({ path }) => roleOf(path) === 'kept'));
    await this.#files.forgetFolder(folder);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const task of this.#tasks) await task.stop();
    for (const folder of this.#files.folders()) await this.release(folder);
  }

  async #start(): Promise<void> {
    const { timers, conditions } = this.#options;
    await this.#directory.learn();
    conditions.watch(() => this.#findings());
    // Every task that uses the disk fails after a loss, and none can resume before a restart.
    this.lost.addEventListener('abort', () => conditions.suppress('TASK_FAILING'));
    // There are two tasks, so that the copying of a large file does not delay the check of the directory.
    const rounds = { 'the data directory check': () => this.#directory.check(), 'the file check': () => this.#round() };
    for (const [name, round] of Object.entries(rounds)) {
      const task = new SupervisedTask({ ...this.#options, name, backoff: { baseMs: checkMs, maxMs: checkMs } }, round);
      this.#tasks.push(task.start({ timers, delayMs: checkMs }));
    }
  }

  async #round(): Promise<void> {
    if (this.lost.aborted) return;
    this.#settled = undefined;
    const due = [...this.#unrestored, ...this.#written, ...this.#openFiles.next(), ...this.#closedFiles.next()];
    const [error] = await this.#checkAll([...new Set(due)].filter((file) => !this.#files.isBusy(file)));
    if (error !== undefined) throw error;
  }

  /** Returns the errors of the files that could not be examined. Other conditions cover a lack of descriptors. */
  async #checkAll(files: readonly GuardedFile[]): Promise<DomainError[]> {
    const errors: DomainError[] = [];
    await mapConcurrently(files, checksAtOnce, async (file) => {
      try {
        await this.#files.check(file);
      } catch (error) {
        if (!isDomainError(error)) throw error;
        if (error.code !== 'LIMIT_EXCEEDED' && !this.lost.aborted) errors.push(error);
      }
    });
    return errors;
  }

  /** The files of one round share a single pause. */
  #settle(): Promise<void> {
    this.#settled ??= new Promise((resolve) => this.#options.timers.after(settleMs, resolve));
    return this.#settled;
  }

  #onRestored(file: GuardedFile, problem: FileProblem): void {
    const { logger, conditions } = this.#options;
    this.#unrestored.delete(file);
    logger.warn({ path: file.path }, `something else ${problem} a file that is in use; it has been restored`);
    const message = `${conditions.node} has restored files that something else deleted or replaced, such as ${file.path}`;
    conditions.note({ code: 'FILE_RESTORED', message }, restoredForMs);
  }

  #onUnrestored(file: GuardedFile): void {
    if (this.#unrestored.has(file)) return;
    this.#unrestored.add(file);
    this.#options.logger.error({ reason: file.failure?.message }, 'a file cannot be restored; rejecting writes');
  }

  #onLost(file: GuardedFile, problem: FileProblem): void {
    this.#unrestored.delete(file);
    if (problem === 'deleted') this.#files.drop(file);
    this.#options.logger.error({ path: file.path }, `something else ${problem} a file, and its content is gone`);
    this.onFileLost(file.path, problem);
  }

  /** Also forgets the files that the node has removed in the meantime. */
  #failures(): DomainError[] {
    for (const file of this.#unrestored) if (file.failure === undefined) this.#unrestored.delete(file);
    return [...this.#unrestored].flatMap(({ failure }) => failure ?? []);
  }

  #findings(): Finding[] {
    const { ownLoss } = this.#directory;
    if (ownLoss !== undefined) return [{ code: 'DATA_DIRECTORY_LOST', message: ownLoss.message }];
    const [failure] = this.#failures();
    if (failure === undefined) return [];
    return [{ code: 'FILE_NOT_RESTORED', message: `on ${this.#options.conditions.node}, ${failure.message}` }];
  }
}

/** Visits files in passes, each of which takes at most `rounds` rounds. */
class Sweep {
  readonly #rounds: number;
  readonly #list: () => GuardedFile[];
  #remaining: GuardedFile[] = [];
  #perRound = 0;

  constructor(rounds: number, list: () => GuardedFile[]) {
    this.#rounds = rounds;
    this.#list = list;
  }

  next(): GuardedFile[] {
    if (this.#remaining.length === 0) {
      this.#remaining = this.#list();
      this.#perRound = Math.max(checksPerRoundMin, Math.ceil(this.#remaining.length / this.#rounds));
    }
    return this.#remaining.splice(-this.#perRound);
  }
}
