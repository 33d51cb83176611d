/**
 * Decides which files a package ships, in its archive and in the image:
 *
 * - the sources that its `exports` and `bin` reach through quoted relative paths, such as an import or the
 *   `new URL('./child.ts', import.meta.url)` of a worker or child process;
 * - the assets that its `files` lists, which are copied unchanged.
 *
 * This file must run without dev dependencies.
 */
import { globSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';

/** An entry point's file, or one for Node and one for every other platform, whose portable `types` serve both. */
export type ExportTarget = string | { readonly types: string; readonly node: string; readonly default: string };

export interface Contents {
  readonly exports?: Readonly<Record<string, ExportTarget>>;
  readonly bin?: Readonly<Record<string, string>>;
  /** Directories, files or glob patterns. */
  readonly files?: readonly string[];
}

/** The files of the contract, relative to the workspace root. The archives and the image ship them for `fleetmq proto export`. */
export const contractFiles: readonly string[] = ['proto/**/*.proto', 'proto/grpc-service-config.json'];

/** A quoted relative path to a source file. The groups are the quote, the path without its extension, and the extension. */
export const relativeSource = /(["'])(\.{1,2}\/[^"'\n]+)(?<!\.d)\.(ts|mjs)\1/g;

/** Replaces `ts` at the end of every quoted relative path. */
export function withExtension(code: string, extension: string): string {
  return code.replace(relativeSource, (path) => path.replace(/ts(?=.$)/, extension));
}

export function defaultFileOf(target: ExportTarget): string {
  return typeof target === 'string' ? target : target.default;
}

/** Returns the sources as sorted paths relative to the package's directory. */
export function reachableFiles(directory: string, { exports, bin }: Contents): string[] {
  const targets = Object.values({ ...exports, ...bin });
  const paths = targets.flatMap((target) => (typeof target === 'string' ? [target] : Object.values(target)));
  // In `exports`, a star also matches slashes.
  const patterns = paths.map((path) => path.replace('*', '**/*'));
  const found = new Set(globSync(patterns, { cwd: directory }).map(normalize));
  // Iterating over a Set also visits the elements that are added meanwhile.
  for (const file of found) {
    for (const [, , path, extension] of readFileSync(join(directory, file), 'utf8').matchAll(relativeSource)) {
      found.add(join(dirname(file), `${path}.${extension}`));
    }
  }
  return [...found].sort();
}

/** Returns the assets as paths relative to the package's directory. Throws if an entry of `files` matches nothing. */
export function assetFiles(directory: string, { files = [] }: Contents): string[] {
  return files.flatMap((pattern) => {
    const matches = globSync([pattern, `${pattern}/**`], { cwd: directory });
    const found = matches.filter((path) => statSync(join(directory, path)).isFile());
    if (found.length === 0) throw new Error(`${directory}: "${pattern}" in "files" matches nothing; build it first`);
    return found;
  });
}
