/**
 * Writes to a service's stdout and stderr without waiting for their readers. A line is written at once if the reader has
 * capacity, so a crash loses nothing. Otherwise it waits in a LineBuffer.
 *
 * The descriptors are non-blocking. A thread that made blocking writes instead would keep the process from exiting, because Node
 * joins its threads. Regular files have no non-blocking mode, and neither has any output on Windows.
 */
import { constants, fstatSync, openSync, writeSync } from 'node:fs';
import { Socket } from 'node:net';
import { setTimeout } from 'node:timers';
import { isatty } from 'node:tty';
import { errnoOf } from '../disk/disk-errors.ts';
import { type DroppedLines, LineBuffer, type LineKind } from './line-buffer.ts';

const retryMs = 20;
/** How long an exiting process waits for the reader of each output. */
const exitWaitMs = 2_000;

export class StandardOutput {
  readonly buffer: LineBuffer = new LineBuffer((bytes) => this.#writeSome(bytes));
  readonly #fd: number;
  /** Whether this is a pipe or socket whose blocking mode other processes can change. */
  readonly #isShared: boolean;
  #retry: NodeJS.Timeout | undefined;
  /** Whether the last write failed for another reason than a slow reader, such as a closed pipe or a full disk. */
  #isBroken = false;

  constructor(fd: 1 | 2) {
    const stats = fstatSync(fd);
    const isPosix = process.platform !== 'win32';
    const ownFd = isPosix && (stats.isFIFO() || isatty(fd)) ? reopen(fd) : undefined;
    this.#fd = ownFd ?? fd;
    this.#isShared = isPosix && ownFd === undefined && (stats.isFIFO() || stats.isSocket());
    process.on('exit', () => this.#drain());
  }

  write(line: string, kind: LineKind): void {
    this.buffer.add(line, kind);
    this.#retryLater();
  }

  #retryLater(): void {
    if (this.buffer.isEmpty) return;
    this.#retry ??= setTimeout(() => {
      this.#retry = undefined;
      this.buffer.flush();
      this.#retryLater();
    }, retryMs).unref();
  }

  #writeSome(bytes: Uint8Array): number {
    if (this.#isShared) makeNonBlocking(this.#fd);
    this.#isBroken = false;
    try {
      return writeSync(this.#fd, bytes);
    } catch (error) {
      this.#isBroken = errnoOf(error) !== 'EAGAIN';
      return 0;
    }
  }

  /** The event loop has ended, so this sleeps between attempts. */
  #drain(): void {
    const untilMs = performance.now() + exitWaitMs;
    const neverSet = new Int32Array(new SharedArrayBuffer(4));
    this.buffer.flush();
    while (!this.buffer.isEmpty && !this.#isBroken && performance.now() < untilMs) {
      Atomics.wait(neverSet, 0, 0, 1);
      this.buffer.flush();
    }
  }
}

const outputs = new Map<1 | 2, StandardOutput>();

export function standardOutput(fd: 1 | 2): StandardOutput {
  return outputs.getOrInsertComputed(fd, () => new StandardOutput(fd));
}

export function droppedLogLines(): Readonly<DroppedLines> {
  return outputs.get(2)?.buffer.dropped ?? { audit: 0, other: 0 };
}

/**
 * Sends every write to the stream through its StandardOutput, including those of `console`, Node's warnings and worker threads.
 * Node itself would block on a paused terminal, and buffer without a limit for a pipe.
 */
export function neverBlockOn(stream: typeof process.stdout | typeof process.stderr): void {
  const output = standardOutput(stream === process.stdout ? 1 : 2);
  stream.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    // Such writes are rare, and include the reason why a service could not start.
    output.write(typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString(), 'error');
    const callback = rest.at(-1);
    if (typeof callback === 'function') process.nextTick(callback, null);
    return true;
  };
}

/**
 * Opens a pipe or terminal a second time, because an inherited descriptor shares its blocking mode with other processes.
 * Returns undefined if the system does not allow that.
 */
function reopen(fd: number): number | undefined {
  const paths = [`/proc/self/fd/${fd}`];
  // This also works without /proc, and on a terminal that belongs to another user.
  if (isatty(fd) && fstatSync(0).rdev === fstatSync(fd).rdev) paths.push('/dev/tty');
  for (const path of paths) {
    try {
      return openSync(path, constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY);
    } catch {
      // The next path may work.
    }
  }
  return undefined;
}

/**
 * Node has no fcntl, but it makes the descriptor of a new Socket non-blocking, and never closes stdout or stderr. Every write
 * needs this, because a process that shares the descriptor may make it blocking whenever it starts a child or exits.
 */
function makeNonBlocking(fd: number): void {
  try {
    new Socket({ fd, readable: false, writable: true }).destroy();
  } catch {
    // Node supports only stream sockets.
  }
}
