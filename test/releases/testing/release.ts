/** Reads the frozen releases in `test/releases`. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';

const directory = dirname(import.meta.dirname);

/** Each has `version`, `exports` (names by entry point) and `files` (a data directory, as base64 by path). */
export function releases() {
  return globSync('*.json.gz', { cwd: directory }).map((file) => ({
    version: file.replace('.json.gz', ''),
    ...JSON.parse(gunzipSync(readFileSync(join(directory, file))).toString()),
  }));
}

/** Writes the data directory of a release, for one controller and one broker, into `target`. */
export function unpack({ files }, target) {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(target, path)), { recursive: true, mode: 0o700 });
    writeFileSync(join(target, path), content, 'base64');
  }
}

/** Returns the run-time exports of each entry point in a checkout. `./main` entries are programs and export nothing. */
export async function exportedNames(checkout) {
  const names = {};
  for (const manifest of globSync('{packages,services}/*/package.json', { cwd: checkout }).sort()) {
    const { name, exports = {} } = JSON.parse(readFileSync(join(checkout, manifest), 'utf8'));
    for (const [entry, path] of Object.entries(exports)) {
      const exported = entry === './main' ? {} : await import(join(checkout, dirname(manifest), path));
      names[name + entry.slice(1)] = Object.keys(exported);
    }
  }
  return names;
}
