/**
 * Records the test files that have passed, so that an interrupted run can continue with the rest. The caller must use one journal
 * for one version of the code. A file that failed, or did not finish, is never recorded.
 */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { FileResult } from './test-file.ts';

export class TestJournal<Result extends FileResult = FileResult> {
  readonly #directory: string;

  constructor(directory: string) {
    this.#directory = directory;
    mkdirSync(directory, { recursive: true });
  }

  /** Returns the results of the files that have passed, and the files that still have to run. */
  split(files: readonly string[]): { readonly earlier: readonly Result[]; readonly remaining: readonly string[] } {
    const passed = files.filter((file) => existsSync(this.#pathOf(file)));
    return {
      earlier: passed.map((file) => JSON.parse(readFileSync(this.#pathOf(file), 'utf8'))),
      remaining: files.filter((file) => !passed.includes(file)),
    };
  }

  record(result: Result): void {
    if (result.failed > 0) return;
    const path = this.#pathOf(result.file);
    // The rename keeps an interrupted write from leaving half an entry.
    writeFileSync(`${path}.tmp`, JSON.stringify({ ...result, output: '' }), { flush: true });
    renameSync(`${path}.tmp`, path);
  }

  #pathOf(file: string): string {
    return join(this.#directory, `${encodeURIComponent(file)}.json`);
  }
}

export function formatResumed(earlier: readonly FileResult[], remaining: readonly string[]): string[] {
  if (earlier.length === 0) return [];
  return [`resuming: ${earlier.length} files have passed according to the journal, and ${remaining.length} remain`];
}
