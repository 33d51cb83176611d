/**
 * Finds the files that a package ships: those that its `exports` and `bin` reach through relative imports and worker
 * URLs. The published packages and the image contain nothing else. This file must run without dev dependencies.
 */
import { globSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';

export interface EntryPoints {
  readonly exports?: Readonly<Record<string, string>>;
  readonly bin?: Readonly<Record<string, string>>;
}

/** A quoted relative path to a source file, as in an import or in `new URL('./thread.ts', import.meta.url)`. */
export const relativeSource = /(["'])(\.{1,2}\/[^"'\n]+)\.ts\1/g;

/** Returns the paths relative to the package's directory, sorted. */
export function reachableFiles(directory: string, { exports, bin }: EntryPoints): string[] {
  const entries = Object.values({ ...exports, ...bin }).flatMap((path) =>
    globSync(path.replace('*', '**/*'), { cwd: directory }),
  );
  const found = new Set(entries.map((path) => normalize(path)));
  // Iterating over a Set also visits the elements that are added meanwhile.
  for (const file of found) {
    for (const [, , path] of readFileSync(join(directory, file), 'utf8').matchAll(relativeSource)) {
      if (!path?.endsWith('.d')) found.add(join(dirname(file), `${path}.ts`));
    }
  }
  return [...found].sort();
}
