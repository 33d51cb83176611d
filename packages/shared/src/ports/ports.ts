/**
 * The ports through which a pure core reaches the outside world. `@fleetmq/shared/node` implements them for
 * production, and `@fleetmq/simulator` for simulations. A core receives them as arguments and imports nothing that does
 * I/O.
 */

/** A monotonic clock and a wall clock. No safety property may depend on `wallMs`. */
export interface Clock {
  /** Milliseconds since an arbitrary point. It never decreases, so use it for timeouts and intervals. */
  monotonicMs(): number;
  /** Milliseconds since 1970-01-01 UTC. It may jump. Use it for record timestamps, retention and display. */
  wallMs(): number;
  /** Like `monotonicMs`, without the time in which this process was paused. Only servers use it. */
  runningMs?(): number;
  /** How far a test has advanced this clock in total. Such a jump is not a pause of the process. */
  skippedMs?(): number;
}

export interface Timer {
  /** Prevents the callback from running. It is idempotent. */
  cancel(): void;
}

export interface Timers {
  /** Runs `callback` once, not before `delayMs` have passed. */
  after(delayMs: number, callback: () => void): Timer;
  /** Runs `callback` every `periodMs`, first after one period; calls never overlap because callbacks are synchronous. */
  every(periodMs: number, callback: () => void): Timer;
  /**
   * Returns undefined while the current slice of bulk work has time left, and otherwise resolves in a later slice. Without
   * this method, bulk work waits for a timer of 0 ms at each step. See bulk-work.ts.
   */
  slice?(): Promise<void> | undefined;
}

export interface Random {
  /** Returns a uniformly distributed float in [0, 1). */
  next(): number;
  /** `length` random bytes, for ids. */
  bytes(length: number): Uint8Array;
}

export interface Checksum {
  /** CRC-32 (IEEE 802.3, as zlib's) of `bytes`, continued from `seed` (default 0). Unsigned. */
  crc32(bytes: Uint8Array, seed?: number): number;
}

/**
 * An open file. Positions and lengths are in bytes. Failures are DomainErrors with a cause: DISK_FULL for ENOSPC and
 * EDQUOT, LIMIT_EXCEEDED for EMFILE and ENFILE (too many open files, so nothing was changed), and STORAGE_FAILED for
 * everything else.
 */
export interface DiskFile {
  readonly path: string;
  /** Whether each write is durable when it resolves, as if followed by `sync`. Default false. */
  readonly writesAreDurable?: boolean;
  /**
   * Writes the buffers contiguously at `position`, continuing after short writes. On failure, an unknown part of the
   * range may have been written. The caller must not touch the buffers until the promise settles.
   */
  write(buffers: readonly Uint8Array[], position: number): Promise<void>;
  /**
   * Reads `length` bytes, or fewer at the end of the file. The caller owns the result, which may be a view of `into`.
   * `into` must be large enough, must not be touched until the promise settles, and must not be reused after a
   * rejection.
   */
  read(position: number, length: number, into?: Uint8Array): Promise<Uint8Array>;
  /** Makes all earlier writes durable, like fdatasync. After a rejection, their state is unknown. */
  sync(): Promise<void>;
  truncate(size: number): Promise<void>;
  size(): Promise<number>;
  /** Describes the open file, even if its name has been removed. */
  stat?(): Promise<FileStatus>;
  close(): Promise<void>;
}

/** What tells one file from another. The strings are only compared. */
export interface FileStatus {
  readonly device: string;
  readonly inode: string;
  readonly size: number;
  /** Combines the size, the number of links and the times, so it differs for a copy, and changes with the file. */
  readonly stamp: string;
}

export type OpenMode = 'read' | 'read-write' | 'create';

export interface OpenOptions {
  /** Requests `writesAreDurable`, which not every platform supports. Default false. */
  readonly durableWrites?: boolean;
}

/** A tree of files below one root directory. Paths use `/`, are relative to the root, and never contain `..`. */
export interface Disk {
  /** Mode `create` creates the file if it is missing. Its directory entry is durable only after `syncFolder`. */
  open(path: string, mode: OpenMode, options?: OpenOptions): Promise<DiskFile>;
  /** Returns the sorted names in a directory, or an empty list if it does not exist. */
  list(folder: string): Promise<readonly string[]>;
  /** Returns undefined if the file does not exist. */
  readFile(path: string): Promise<Uint8Array | undefined>;
  /**
   * Replaces a file by writing a temporary file, syncing it, renaming it and syncing the directory. After a crash, the
   * file has either its old or its new content.
   */
  writeFileAtomic(path: string, bytes: Uint8Array): Promise<void>;
  /** Durably creates a directory and its parents. */
  makeFolder(path: string): Promise<void>;
  rename(source: string, target: string): Promise<void>;
  /** Removes a file, or a directory recursively. A missing path is not an error. */
  remove(path: string): Promise<void>;
  /** Makes creations, renames and removals in this directory durable. */
  syncFolder(path: string): Promise<void>;
  /** Free bytes for this process on the file system. */
  freeBytes(): Promise<number>;
  /**
   * Describes what is at a path now, or returns undefined if nothing is. It needs no file descriptor. The empty path is the
   * root, which counts as missing if the path that it was opened by leads elsewhere now. Without this method, a node does
   * not notice that its files were deleted.
   */
  stat?(path: string): Promise<FileStatus | undefined>;
}

export interface Logger {
  debug(fields: Record<string, unknown>, message: string): void;
  info(fields: Record<string, unknown>, message: string): void;
  warn(fields: Record<string, unknown>, message: string): void;
  error(fields: Record<string, unknown>, message: string): void;
  child(fields: Record<string, unknown>): Logger;
}

/** Logs nothing: the default of libraries and most tests. */
export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  child: () => silentLogger,
};
