/**
 * Wall clocks that can be changed while their processes run. libfaketime (package `faketime`) adds an offset that it
 * reads from a file. The monotonic clock is unaffected, as it is when a machine's clock is set.
 */
import * as fs from 'node:fs';
import * as path from 'node:path';
import { assert } from '@fleetmq/shared';

/** How often libfaketime rereads its file. It counts whole seconds, so a change takes effect within two. */
const cacheSeconds = 1;
const sharedMemory = '/dev/shm';

export class FakeClock {
  /** The command prefix that gives a process this clock. */
  readonly through: readonly string[];
  readonly #file: string;

  /** Creates `file`. */
  constructor(file: string) {
    this.#file = file;
    this.set(0);
    this.through = [
      'env',
      `LD_PRELOAD=${findLibrary()}`,
      `FAKETIME_TIMESTAMP_FILE=${file}`,
      `FAKETIME_CACHE_DURATION=${cacheSeconds}`,
      'FAKETIME_DONT_FAKE_MONOTONIC=1',
      'NO_FAKE_STAT=1',
    ];
  }

  /** Sets the clock this many seconds ahead of real time. */
  set(seconds: number): void {
    const next = `${this.#file}.next`;
    fs.writeFileSync(next, `${seconds < 0 ? '' : '+'}${seconds}\n`);
    fs.renameSync(next, this.#file);
  }
}

/** Removes the two shared memory files that libfaketime leaks per killed process. Skips live processes. */
export function removeDeadClocks(): void {
  const names = fs.existsSync(sharedMemory) ? fs.readdirSync(sharedMemory) : [];
  for (const name of names) {
    const [, pid] = /^(?:faketime_shm|sem\.faketime_sem)_(\d+)$/.exec(name) ?? [];
    if (pid === undefined || fs.existsSync(`/proc/${pid}`)) continue;
    fs.rmSync(path.join(sharedMemory, name), { force: true });
  }
}

function findLibrary(): string {
  const folders = fs.readdirSync('/usr/lib').map((name) => path.join('/usr/lib', name, 'faketime'));
  const library = folders.map((folder) => path.join(folder, 'libfaketime.so.1')).find((file) => fs.existsSync(file));
  assert(library !== undefined, 'libfaketime is in /usr/lib: the requirements were checked');
  return library;
}
