/** Reads the frozen releases in `test/releases`. */
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';

const directory = dirname(import.meta.dirname);

/**
 * Each has `version` and `files` (see `pack`). Further clusters are `withStore` since 0.4.0,
 * `restored` since 0.5.0, `parked` and `secured` since 0.6.0, `changed`, `rewritten` and `servers` since 0.7.0,
 * `spilled`, `pruned` and `invited` since 0.8.0, and `large` since 0.9.0.
 */
export function releases() {
  return globSync('*.json.gz', { cwd: directory })
    .sort()
    .map((file) => ({ version: file.replace('.json.gz', ''), ...read(file) }));
}

/** Returns a cluster with a store that `write-levels.ts` has frozen. */
export const frozenAtLevel = (level) => read(`levels/${level}.json.gz`);

const read = (file) => JSON.parse(gunzipSync(readFileSync(join(directory, file))).toString());

/** Returns the files of a data directory, as base64 by path. */
export function pack(folder) {
  const paths = globSync('**', { cwd: folder, exclude: ['**/lock*', '**/disk-reserve'] }).filter((path) =>
    statSync(join(folder, path)).isFile(),
  );
  return Object.fromEntries(paths.sort().map((path) => [path, readFileSync(join(folder, path), 'base64')]));
}

/** Writes the data directory of a release, for one controller and one broker, into `target`. */
export function unpack({ files }, target) {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(target, path)), { recursive: true, mode: 0o700 });
    writeFileSync(join(target, path), content, 'base64');
  }
}
