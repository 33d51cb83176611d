/**
 * Lists the libraries that stay outside the bundles, and copies them from pnpm's install into a plain node_modules, because an
 * archive cannot hold pnpm's symbolic links. The copies have the versions of the lock file, and need no registry.
 */
import { cpSync, existsSync, realpathSync } from 'node:fs';
import { basename, join } from 'node:path';
import { readManifest } from './package-manifest.ts';
import { root } from './tools.ts';

/** For each library, a workspace package that depends on it. */
type Libraries = Readonly<Record<string, string>>;

export const addons: Libraries = {
  '@node-rs/crc32': 'packages/shared',
  'lz4-napi': 'packages/record',
  snappy: 'packages/record',
};

/** This addon may compile for minutes when it is installed, so users opt in by installing it themselves. */
export const zstdAddon: Libraries = { 'zstd-napi': 'packages/record' };

/** An application's generated messages must have the same types as the client's codecs, so both use one protobuf library. */
export const clientLibraries: Libraries = { ...addons, '@bufbuild/protobuf': 'packages/client' };

/** Returns the `dependencies` of a manifest, with exact versions. */
export function versionsOf(libraries: Libraries): Record<string, string | undefined> {
  const entries = Object.entries(libraries);
  return Object.fromEntries(
    entries.map(([name, owner]) => [name, readManifest(join(root, owner, 'node_modules', name)).version]),
  );
}

/** Copies the libraries and their own dependencies into the node_modules of `target`. */
export function copyLibraries(libraries: Libraries, target: string): void {
  for (const [name, owner] of Object.entries(libraries)) copyLibrary(name, join(root, owner, 'node_modules'), target);
}

function copyLibrary(name: string, modules: string, target: string): void {
  const destination = join(target, 'node_modules', name);
  // The binaries for other platforms are not installed.
  if (!existsSync(join(modules, name)) || existsSync(destination)) return;
  const source = realpathSync(join(modules, name));
  cpSync(source, destination, { recursive: true, filter: (path) => basename(path) !== 'node_modules' });
  const { dependencies, optionalDependencies } = readManifest(source);
  // pnpm links a library's dependencies next to it.
  const siblings = source.slice(0, -name.length);
  for (const needed of Object.keys({ ...dependencies, ...optionalDependencies })) copyLibrary(needed, siblings, target);
}
