/**
 * Recognizes the system errors that mean that the host has run out of something, and remembers the recent ones. Many
 * callers retry or fall back after such an error, so it is recorded where it arises. The state is global because the
 * resources are: all nodes of a process share them.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type EventEmitter, errorMonitor } from 'node:events';
import { statfsSync } from 'node:fs';
import { isIPv4 } from 'node:net';
import { dirname } from 'node:path';
import { type Shortage, shortages } from '@fleetmq/shared';
import { errnoOf } from './errno.ts';

const recentMs = 30_000;
const fileWindowMs = 300_000;
const lastSeenAtMs = new Map<Shortage, number>();
/** The furthest position that a write has reached in any file, in the current window and the one before. */
const fileEnds = { current: 0, previous: 0, sinceMs: 0 };
let connectionWatchers = 0;

/** If the error shows a shortage, this records it, attaches it to the error for `shortageOf`, and returns it. */
export function noteShortage(error: unknown): Shortage | undefined {
  const shortage = classify(error);
  if (shortage === undefined) return undefined;
  Object.defineProperty(error, 'shortage', { value: shortage, configurable: true });
  lastSeenAtMs.set(shortage, performance.now());
  return shortage;
}

/** Calls a function that starts a thread or a process, which throws if the host has no capacity for it. */
export function notingShortage<Started>(start: () => Started): Started {
  try {
    return start();
  } catch (error) {
    noteShortage(error);
    throw error;
  }
}

export function recentShortages(): Shortage[] {
  return [...lastSeenAtMs].filter(([, atMs]) => performance.now() - atMs < recentMs).map(([shortage]) => shortage);
}

/** The recent shortage of file descriptors, if there was one. */
export function recentFileShortage(): Shortage | undefined {
  return recentShortages().find((each) => each === shortages.openFiles || each === shortages.systemFiles);
}

/** Records the shortages that outgoing connections meet, without handling their errors. */
export function watchConnections(): Disposable {
  // All nodes of a process share one subscription, or each socket would get a listener per node.
  if (++connectionWatchers === 1) subscribe('net.client.socket', onSocket);
  const watching = new DisposableStack();
  watching.defer(() => {
    if (--connectionWatchers === 0) unsubscribe('net.client.socket', onSocket);
  });
  return watching;
}

function onSocket(message: unknown): void {
  (message as { socket: EventEmitter }).socket.once(errorMonitor, noteShortage);
}

export function noteFileEnd(position: number): void {
  if (position > fileEnds.current) fileEnds.current = position;
}

/** The size of the largest file that was written in the last 5 to 10 minutes. Call it periodically. */
export function largestWrittenFile(): number {
  if (performance.now() - fileEnds.sinceMs >= fileWindowMs) {
    fileEnds.previous = fileEnds.current;
    fileEnds.current = 0;
    fileEnds.sinceMs = performance.now();
  }
  return Math.max(fileEnds.current, fileEnds.previous);
}

function classify(error: unknown): Shortage | undefined {
  if (!(error instanceof Error)) return undefined;
  const { syscall = '', path, address = '' } = error as NodeJS.ErrnoException & { address?: string };
  switch (errnoOf(error)) {
    case 'EMFILE':
      return shortages.openFiles;
    case 'ENFILE':
      return shortages.systemFiles;
    case 'ENOSPC':
      return path !== undefined && lacksInodes(dirname(path)) ? shortages.inodes : undefined;
    case 'EDQUOT':
      return shortages.quota;
    case 'EFBIG':
      return shortages.fileSize;
    case 'EROFS':
      return shortages.readOnly;
    case 'ENOMEM':
      return shortages.memory;
    case 'EAGAIN':
      return syscall.startsWith('spawn') ? shortages.tasks : undefined;
    case 'ERR_WORKER_INIT_FAILED':
      if (error.message.includes('EMFILE')) return shortages.openFiles;
      return error.message.includes('EAGAIN') ? shortages.tasks : undefined;
    case 'EADDRNOTAVAIL':
      // The same code results from an IPv6 address on a machine without IPv6, and from 0.0.0.0 outside Linux.
      return syscall === 'connect' && isIPv4(address) && process.platform === 'linux' ? shortages.ports : undefined;
    default:
      return undefined;
  }
}

/** This may block, which is acceptable because the file system has only just responded. */
function lacksInodes(directory: string): boolean {
  try {
    const { files, ffree, bavail } = statfsSync(directory);
    return files > 0 && ffree === 0 && bavail > 0;
  } catch {
    return false;
  }
}
