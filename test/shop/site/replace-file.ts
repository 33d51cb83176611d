import { renameSync, writeFileSync } from 'node:fs';

/** Writes a file that a running program reads, which must never see a part of it. */
export function replaceFile(path: string, content: string): void {
  writeFileSync(`${path}.new`, content);
  renameSync(`${path}.new`, path);
}
