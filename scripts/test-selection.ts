/** Decides which test files a run covers. Paths are relative to the workspace root. */
import { globSync } from 'node:fs';
import { root } from './tools.ts';

/** The pure packages and the `domain/` of every service: their tests need no sockets, processes or real disks. */
const unitPath = /^(packages\/(coordinator|log|metadata|raft|record|shared)\/src|services\/[^/]+\/src\/domain)\//;

export function findTestFiles(): string[] {
  const exclude = (path: string): boolean => /(^|\/)(node_modules|dist)(\/|$)/.test(path);
  return globSync('{apps,bench,gen,packages,scripts,services,test}/**/*.test.ts', { cwd: root, exclude }).sort();
}

export function isUnitTest(file: string): boolean {
  return unitPath.test(file);
}

/** Keeps the files whose path contains one of the filters, and lists the filters that match no file. */
export function applyFilters(
  files: readonly string[],
  filters: readonly string[],
): { readonly selected: readonly string[]; readonly unmatched: readonly string[] } {
  return {
    selected: files.filter((file) => filters.length === 0 || filters.some((filter) => file.includes(filter))),
    unmatched: filters.filter((filter) => !files.some((file) => file.includes(filter))),
  };
}
