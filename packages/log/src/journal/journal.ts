/**
 * A redo journal that all logs of a broker share, so that small appends to many partitions cost one sync together. An
 * append is durable once its entry is. A checkpoint starts a new generation, writes each file's backlog to that file, and
 * then retires the earlier generations. journaled-disk.ts decides which writes come here.
 *
 * Invariants: a generation is retired only after all its entries are durable in their files; its data file is reused only
 * after that is recorded; and a file's entries are revoked before any byte that they cover can change. Replaying an entry
 * is therefore always harmless. While the journal is full or failing, it declines writes, which then go to their files.
 *
 * Sources: BookKeeper's journal, and the revoke records of ext4's.
 */

import {
  type Checksum,
  type Disk,
  type DiskFile,
  DomainError,
  isDomainError,
  LimitExceeded,
  type Logger,
  type Random,
  Semaphore,
  type Timer,
  type Timers,
} from '@fleetmq/shared';
import { corruptLog, isOutOfRoom } from '../files.ts';
import { Serial } from '../gate.ts';
import { type Backlog, Backlogs, writeDurably } from './backlog.ts';
import {
  type BlockContent,
  dataPath,
  decodeState,
  type Entry,
  encodeBlock,
  encodeState,
  type JournalState,
  journalFolder,
  readEntries,
  saltBytes,
  statePath,
} from './format.ts';

export interface JournalOptions {
  readonly disk: Disk;
  readonly checksum: Checksum;
  readonly timers: Pick<Timers, 'after'>;
  readonly random: Random;
  readonly logger: Logger;
  /** Runs a function after the events that have arrived, so that their writes share a block. Default: a timer of 0 ms. */
  readonly later?: (run: () => void) => void;
  /** A checkpoint starts when a generation has this size. At twice the size, the generation takes no more entries. */
  readonly checkpointBytes: number;
  /** A checkpoint also starts this long after a generation's first entry, or after one has failed. */
  readonly checkpointMs: number;
  /** Throws DISK_FULL if a checkpoint must not use this much disk space. By default, it may use all. */
  readonly admit?: ((bytes: number) => Promise<void>) | undefined;
}

/** A writer that waits for the next block. Its methods must not throw. */
export interface JournalWriter {
  /** Called when the block is assembled. Returns undefined to withdraw. */
  takeEntry(): Entry | undefined;
  /**
   * Called once for each `enqueue`: with true when the entry is durable, with false if it is certainly not in the journal,
   * and with STORAGE_FAILED if neither could be achieved.
   */
  onJournaled(outcome: boolean | DomainError): void;
}

interface BlockEntry extends BlockContent {
  readonly writer: JournalWriter;
  readonly backlog: Backlog;
}

interface Generation {
  readonly number: number;
  size: number;
  hasFailed: boolean;
  file: DiskFile | undefined;
}

/** A block takes no further entry once it has this size. */
const blockBytes = 256 * 1024;
/** More concurrent write-backs would keep the journal's own writes waiting for a thread. */
const writeBacksMax = 3;
/** The journal pays for writing bytes twice if one write-back replaces about this many syncs. */
const entriesPerWriteBack = 4;
/** Writes up to this size are journaled however many files have entries, because their callers tend to await them. */
const smallWriteBytes = 8 * 1024;

/**
 * Loads what a crash has left in the journal and tries to write it back. On a full disk, the journal opens anyway and
 * serves it from memory. Throws CORRUPT_LOG, naming the file and the byte.
 */
export async function openJournal(options: JournalOptions): Promise<Journal> {
  const { disk, checksum, logger } = options;
  const names = await disk.list(journalFolder);
  const backlogs = new Backlogs();
  if (names.length === 0) return new Journal(options, backlogs);
  // A killed process may have replaced the state without syncing the directory.
  await disk.syncFolder(journalFolder);
  const state = decodeState(await disk.readFile(statePath), checksum);
  const exists = (generation: number): boolean => names.some((name) => dataPath(generation).endsWith(`/${name}`));
  const missing = [0, 1].find((generation) => ((state?.files ?? 0) >> generation) & 1 && !exists(generation));
  if (missing !== undefined) throw corruptLog(dataPath(missing), 0, 'missing');
  if (!exists(0) && !exists(1)) {
    // A crash just after the journal was created, or while it was being removed, looks the same.
    if (state !== undefined)
      logger.warn({}, 'the journal has no data files; if they were deleted, recent records are lost');
    return new Journal(options, backlogs);
  }
  if (state === undefined) throw corruptLog(statePath, 0, 'missing or corrupt');
  const last = state.firstGeneration + 1;
  for (const path of state.revoked) backlogs.note(path, last).isRevoked = true;
  for (const generation of [state.firstGeneration, last]) {
    const bytes = (await disk.readFile(dataPath(generation))) ?? new Uint8Array(0);
    for (const { path, buffers, position } of readEntries(bytes, { ...state, generation, checksum })) {
      const backlog = backlogs.note(path, last);
      if (!backlog.isRevoked) backlog.append(buffers, position);
    }
  }
  const journal = new Journal(options, backlogs, state);
  if (!(await journal.checkpoint()) && !(await rewriteData(disk))) {
    for (const backlog of backlogs.all()) backlog.isDoubtful = true;
  }
  return journal;
}

/** A killed process's last block may exist only in the page cache (P21). Returns whether all blocks are now durable. */
async function rewriteData(disk: Disk): Promise<boolean> {
  try {
    for (const path of [dataPath(0), dataPath(1)]) {
      const bytes = await disk.readFile(path);
      if (bytes === undefined) continue;
      const file = await disk.open(path, 'read-write');
      await writeDurably(file, [bytes], 0).finally(() => file.close());
    }
    return true;
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return false;
  }
}

export class Journal {
  readonly backlogs: Backlogs;
  readonly #options: JournalOptions;
  readonly #saves = new Serial();
  /** Each log is here at most once. */
  readonly #queue: JournalWriter[] = [];
  #memory: Uint8Array | undefined;
  #drawnSalt: Uint8Array | undefined;
  #current: Generation;
  /** The first generation that the state on disk does not retire. */
  #firstGeneration: number;
  /** All entries of earlier generations are durable in their files. */
  #writtenBackBelow: number;
  #hasState: boolean;
  /** See `JournalState`. */
  #files: number;
  /** The data files that the next checkpoints must empty, as bits like `#files`. */
  #filesToScrub = 0;
  #isWriting = false;
  #lastBlock: Promise<void> | undefined;
  #isClosed = false;
  #nextSave: Promise<void> | undefined;
  #checkpointing: Promise<boolean> | undefined;
  #timer: Timer | undefined;
  #failure: DomainError | undefined;

  /** `recovered` is the state that an earlier process has left. With it, a checkpoint must follow at once. */
  constructor(options: JournalOptions, backlogs: Backlogs, recovered?: JournalState) {
    this.#options = options;
    this.backlogs = backlogs;
    this.#drawnSalt = recovered?.salt;
    this.#firstGeneration = recovered?.firstGeneration ?? 0;
    this.#writtenBackBelow = this.#firstGeneration;
    this.#hasState = recovered !== undefined;
    this.#files = recovered?.files ?? 0;
    this.#current = newGeneration(recovered === undefined ? 0 : recovered.firstGeneration + 1);
  }

  /** Whether it has files, which may hold entries of any age. */
  get hasFiles(): boolean {
    return this.#hasState;
  }

  /** The bytes that have not reached their files yet. */
  get backlogBytes(): number {
    return this.backlogs.all().reduce((sum, { length }) => sum + length, 0);
  }

  /** The disk's last error, until the checkpoint that follows it succeeds. */
  get failure(): DomainError | undefined {
    return this.#timer !== undefined || this.#checkpointing !== undefined ? this.#failure : undefined;
  }

  /**
   * Whether the journal would take this write now. A checkpoint syncs every file that has entries, so the more files share
   * a generation, the smaller a write must be for the journal to save any syncs.
   */
  accepts(path: string, position: number, length: number): boolean {
    const savesSyncs = length * entriesPerWriteBack * this.backlogs.size <= this.#options.checkpointBytes;
    if (length > smallWriteBytes && !savesSyncs) return false;
    return this.#hasRoom() && this.backlogs.get(path)?.accepts(position) !== false;
  }

  /** Like `enqueue`, but resolves with whether the entry is in the journal. If not, the caller must write the file itself. */
  append(entry: Entry): Promise<boolean> {
    return new Promise((resolve, reject) => {
      this.enqueue({
        takeEntry: () => entry,
        onJournaled: (outcome) => (typeof outcome === 'boolean' ? resolve(outcome) : reject(outcome)),
      });
    });
  }

  /** A block collects the entries of its writers in one pass, and completes them in another. */
  enqueue(writer: JournalWriter): void {
    this.#queue.push(writer);
    if (!this.#isWriting) this.#writeLater();
  }

  /**
   * Makes sure that the file's entries are never replayed. Call it before the file is truncated or replaced. If disk
   * space or file descriptors run out, it rejects with LIMIT_EXCEEDED, which tells a log that it may retry.
   */
  async revoke(backlog: Backlog): Promise<void> {
    try {
      await backlog.writeBack(this.#options.disk);
      backlog.isRevoked = true;
      await this.#save();
      backlog.end = 0;
    } catch (cause) {
      if (!isDomainError(cause) || !isOutOfRoom(cause)) throw cause;
      throw new LimitExceeded(`cannot update the journal: ${cause.message}`, {
        cause,
        isFull: true,
        remedy: 'free disk space, or raise LimitNOFILE',
      });
    }
  }

  /** Joins the running checkpoint or starts one. Resolves with false if it failed, in which case it is retried. */
  checkpoint(): Promise<boolean> {
    this.#checkpointing ??= this.#checkpoint().finally(() => {
      this.#checkpointing = undefined;
      if (this.backlogs.all().length > 0 || !this.#hasRoom()) this.#checkpointWhenDue();
    });
    return this.#checkpointing;
  }

  /**
   * Removes the bytes of all current entries from the data files, which keep retired entries until they happen to be
   * overwritten. Rejects with STORAGE_FAILED if a checkpoint fails.
   */
  async scrub(): Promise<void> {
    if (!this.#hasState) return;
    this.#filesToScrub = 0b11;
    while (this.#filesToScrub !== 0) {
      if (this.#isClosed) throw new DomainError('SHUTTING_DOWN', 'the journal is closed');
      if (!(await this.checkpoint())) throw new DomainError('STORAGE_FAILED', 'the journal could not be emptied');
    }
  }

  /** Call it after the logs are closed. Returns whether the journal is empty, in which case its files are removed. */
  async close(): Promise<boolean> {
    const { disk } = this.#options;
    this.#isClosed = true;
    await this.#checkpointing;
    this.#timer?.cancel();
    if (!this.#hasState) return true;
    // The last state must not list the files that are about to be removed.
    this.#files = 0;
    if (!(await this.checkpoint())) return false;
    return this.#attempt('the journal could not be removed', async () => {
      for (const generation of [0, 1]) await disk.remove(dataPath(generation));
      await disk.syncFolder(journalFolder);
      await disk.remove(journalFolder);
    });
  }

  get #salt(): Uint8Array {
    this.#drawnSalt ??= this.#options.random.bytes(saltBytes);
    return this.#drawnSalt;
  }

  #hasRoom(): boolean {
    const { number, size, hasFailed } = this.#current;
    return !hasFailed && number <= this.#firstGeneration + 1 && size < 2 * this.#options.checkpointBytes;
  }

  #writeLater(): void {
    this.#isWriting = true;
    const { timers, later = (run) => timers.after(0, run) } = this.#options;
    later(() => {
      this.#lastBlock = this.#writeBlock();
    });
  }

  /** Rejects only if there is a bug. */
  async #writeBlock(): Promise<void> {
    const generation = this.#current;
    const entries = this.#takeEntries();
    if (entries.length > 0) {
      const error = await this.#store(generation, entries);
      if (error === undefined) for (const { writer } of entries) writer.onJournaled(true);
      else await this.#recover(generation, entries, error);
      this.#checkpointWhenDue();
    }
    this.#isWriting = false;
    if (this.#queue.length > 0) this.#writeLater();
  }

  #takeEntries(): BlockEntry[] {
    const entries: BlockEntry[] = [];
    const declined: JournalWriter[] = [];
    let bytes = 0;
    for (const writer of this.#queue) {
      const entry = writer.takeEntry();
      if (entry === undefined || !this.accepts(entry.path, entry.position, entry.length)) {
        declined.push(writer);
        continue;
      }
      const { path, position, buffers, length } = entry;
      const backlog = this.backlogs.note(path, this.#current.number);
      entries.push({ encodedPath: backlog.encodedPath, position, buffers, length, writer, backlog });
      bytes += length;
      if (bytes >= blockBytes) break;
    }
    this.#queue.splice(0, entries.length + declined.length);
    for (const writer of declined) writer.onJournaled(false);
    return entries;
  }

  /** Makes the entries durable as one block, or returns the disk's error. */
  async #store(generation: Generation, entries: readonly BlockEntry[]): Promise<DomainError | undefined> {
    try {
      generation.file ??= await this.#openFile(generation.number);
      this.#memory ??= new Uint8Array(2 * blockBytes);
      const context = { salt: this.#salt, generation: generation.number, checksum: this.#options.checksum };
      const block = encodeBlock(entries, context, this.#memory);
      await writeDurably(generation.file, [block], generation.size);
      generation.size += block.length;
      for (const { backlog, buffers, position } of entries) backlog.append(buffers, position);
      return undefined;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#options.logger.warn({ reason: error.message }, 'a journal write failed; writing to the segments directly');
      generation.hasFailed = true;
      return error;
    }
  }

  /** Settles the entries of a block whose write has failed. */
  async #recover({ file, size }: Generation, entries: BlockEntry[], error: DomainError): Promise<void> {
    const erase = async (): Promise<void> => {
      await file?.truncate(size);
      await file?.sync();
    };
    const mayErase = file === undefined || isOutOfRoom(error);
    if (mayErase && (await this.#attempt('a failed journal write could not be erased', erase))) {
      for (const { writer } of entries) writer.onJournaled(false);
      return;
    }
    // Recovery may find the block, so its entries must not be rolled back. They count once their files have them.
    for (const { backlog, buffers, position, writer } of entries) {
      backlog.isDoubtful = true;
      backlog.append(buffers, position);
      backlog.writeBack(this.#options.disk).then(
        () => writer.onJournaled(true),
        (cause: Error) => writer.onJournaled(new DomainError('STORAGE_FAILED', cause.message, { cause })),
      );
    }
  }

  async #openFile(generation: number): Promise<DiskFile> {
    const { disk } = this.#options;
    if (!this.#hasState) await this.#save();
    const file = await disk.open(dataPath(generation), 'create', { durableWrites: true });
    try {
      await disk.syncFolder(journalFolder);
      this.#files |= 1 << (generation % 2);
      return file;
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  #checkpointWhenDue(): void {
    const { checkpointBytes, checkpointMs, timers } = this.#options;
    if (this.#isClosed || this.#checkpointing !== undefined) return;
    if (this.#current.size >= checkpointBytes) void this.checkpoint();
    else this.#timer ??= timers.after(checkpointMs, () => void this.checkpoint());
  }

  #checkpoint(): Promise<boolean> {
    const previous = this.#current;
    this.#current = newGeneration(previous.number + 1);
    this.#timer?.cancel();
    this.#timer = undefined;
    return this.#attempt('a journal checkpoint failed and will be retried', async () => {
      // This waits for the last block of the previous generation.
      await this.#lastBlock;
      await previous.file?.close();
      const { admit } = this.#options;
      const turns = new Semaphore(writeBacksMax);
      const backlogs = this.backlogs.all().filter(({ length }) => length > 0);
      // A write may start a new block of the file system.
      if (admit !== undefined && backlogs.length > 0)
        await admit(backlogs.reduce((sum, { length }) => sum + length + 4_096, 0));
      const writeBacks = backlogs.map((backlog) => turns.run(() => backlog.writeBack(this.#options.disk)));
      await Promise.allSettled(writeBacks);
      await Promise.all(writeBacks);
      for (const backlog of this.backlogs.all()) backlog.trim();
      this.#writtenBackBelow = previous.number + 1;
      await this.#save();
      if (this.#filesToScrub & (1 << (previous.number % 2))) await this.#empty(previous.number);
      this.#failure = undefined;
    });
  }

  /** The generation must be retired, and no other may use its file before the next checkpoint. */
  async #empty(generation: number): Promise<void> {
    const file = await this.#options.disk.open(dataPath(generation), 'create');
    try {
      await file.truncate(0);
      await file.sync();
    } finally {
      await file.close();
    }
    this.#filesToScrub &= ~(1 << (generation % 2));
  }

  /** Callers share a save that has not started yet. */
  #save(): Promise<void> {
    const { disk, checksum } = this.#options;
    this.#nextSave ??= this.#saves.run(async () => {
      this.#nextSave = undefined;
      const firstGeneration = this.#writtenBackBelow;
      const live = this.backlogs.all().filter(({ generation }) => generation >= firstGeneration);
      const revoked = live.filter(({ isRevoked }) => isRevoked).map(({ path }) => path);
      if (!this.#hasState) await disk.makeFolder(journalFolder);
      await disk.writeFileAtomic(
        statePath,
        encodeState({ salt: this.#salt, firstGeneration, files: this.#files, revoked }, checksum),
      );
      this.#hasState = true;
      this.#firstGeneration = firstGeneration;
      this.backlogs.retireBelow(firstGeneration);
    });
    return this.#nextSave;
  }

  /** Returns false, and logs the message, if the disk fails. */
  async #attempt(message: string, steps: () => Promise<void>): Promise<boolean> {
    try {
      await steps();
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#options.logger.warn({ reason: error.message }, message);
      this.#failure = error;
      return false;
    }
  }
}

function newGeneration(number: number): Generation {
  return { number, size: 0, hasFailed: false, file: undefined };
}
