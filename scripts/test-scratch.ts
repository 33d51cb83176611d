/** The temporary directory of a test run, which the processes of a stopped test file may still be writing to when the run ends. */
import { mkdtempSync, realpathSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface ScratchDirectory extends Disposable {
  readonly path: string;
}

export function scratchDirectory(prefix: string): ScratchDirectory {
  const path = mkdtempSync(join(realpathSync(tmpdir()), prefix));
  return { path, [Symbol.dispose]: () => remove(path) };
}

/** Removing a directory fails if a file is created in it meanwhile, so it first gets a name that no other process knows. */
function remove(path: string): void {
  const hidden = `${path}.removed`;
  renameSync(path, hidden);
  rmSync(hidden, { recursive: true, maxRetries: 3 });
}
