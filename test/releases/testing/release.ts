/** Reads the frozen releases in `test/releases`. */
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';

const directory = dirname(import.meta.dirname);

/**
 * Each has `version`, `exports` (names by entry point) and `files` (see `pack`). Further clusters are `withStore` since 0.4.0,
 * `restored` since 0.5.0, `parked` and `secured` since 0.6.0, `changed`, `rewritten` and `servers` since 0.7.0, and
 * `spilled`, `pruned` and `invited` since 0.8.0.
 */
export function releases() {
  return globSync('*.json.gz', { cwd: directory })
    .sort()
    .map((file) => ({
      version: file.replace('.json.gz', ''),
      ...JSON.parse(gunzipSync(readFileSync(join(directory, file))).toString()),
    }));
}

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

/**
 * Returns the run-time exports of each released entry point in a checkout, and the members of its classes as `Class.member`.
 * `./main` entries are programs and export nothing.
 */
export async function exportedNames(checkout) {
  const names = {};
  for (const manifest of globSync('{packages,services}/*/package.json', { cwd: checkout }).sort()) {
    const { name, exports = {} } = JSON.parse(readFileSync(join(checkout, manifest), 'utf8'));
    for (const [entry, target] of Object.entries(exports)) {
      if (entry.endsWith('/internal')) continue;
      const path = target.node ?? target;
      const exported = entry === './main' ? {} : await import(join(checkout, dirname(manifest), path));
      names[name + entry.slice(1)] = Object.entries(exported).flatMap(([key, value]) => [
        key,
        ...membersOf(value?.prototype).map((member) => `${key}.${member}`),
      ]);
    }
  }
  return names;
}

function membersOf(prototype) {
  if (typeof prototype?.constructor !== 'function' || !/^class\b/.test(String(prototype.constructor))) return [];
  const own = Object.getOwnPropertyNames(prototype).filter((name) => name !== 'constructor');
  return [...own, ...membersOf(Object.getPrototypeOf(prototype))];
}
