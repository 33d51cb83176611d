/** Starts a server's worker threads. */
import { realpathSync } from 'node:fs';
import { Worker, type WorkerOptions } from 'node:worker_threads';
import { notingShortage } from './shortage-log.ts';

export function startThread(entry: URL, options: WorkerOptions): Worker {
  // A thread fails at its start if the working directory has been removed. A child process does not.
  if (isWorkingDirectoryRemoved()) process.chdir('/');
  return notingShortage(() => new Worker(entry, options));
}

/** `process.cwd()` would not show this, because it caches its result. */
function isWorkingDirectoryRemoved(): boolean {
  try {
    realpathSync.native('.');
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ENOENT';
  }
}
