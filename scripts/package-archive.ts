/**
 * Writes a directory as an npm archive. It replaces `npm pack`, which needs a minute to apply its ignore rules to thousands of
 * files. The same files always give the same archive.
 */
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { create } from 'tar';
import { readManifest } from './package-manifest.ts';

/** The time that npm gives every file. */
const mtime = new Date('1985-10-26T08:15:00Z');

/** Names the archive as npm does, such as fleetmq-client-0.5.0.tgz. Only programs are executable in it. */
export async function writeArchive(directory: string, target: string): Promise<void> {
  const { name, version } = readManifest(directory);
  const file = join(target, `${name.replace('@', '').replace('/', '-')}-${version}.tgz`);
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = entries.map((entry) => join(entry.parentPath, entry.name));
  for (const path of paths) chmodSync(path, isProgram(path) ? 0o755 : 0o644);
  const names = paths.map((path) => relative(directory, path).replaceAll(sep, '/')).sort();
  await create({ file, cwd: directory, prefix: 'package', gzip: true, portable: true, mtime }, names);
}

function isProgram(path: string): boolean {
  return readFileSync(path).toString('latin1', 0, 2) === '#!';
}
