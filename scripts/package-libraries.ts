/**
 * Copies the third-party libraries of workspace packages from pnpm's install into a plain node_modules, because an archive cannot
 * hold pnpm's symbolic links. The result has exactly the versions of the lock file, and building it needs no registry.
 */
import { cpSync, existsSync, realpathSync } from 'node:fs';
import { dirname, join, sep } from 'node:path';
import { readManifest, type WorkspacePackage } from './package-manifest.ts';

/**
 * What Node never loads from a library: its notes, its tools' settings, and the AWS SDK's build for bundlers. Every file that is
 * left out makes the install faster.
 */
const unused = /\/(\.[^/]+|(readme|changelog)\.md|dist-es)$/i;

interface Dependent {
  /** The package's directory in the copy. */
  readonly destination: string;
  /** The installed directories of its libraries, by name. */
  readonly libraries: ReadonlyMap<string, string>;
}

/** Each library goes into the node_modules of `target`, or into that of its dependent if another version is in the way. */
export function copyLibraries(packages: readonly WorkspacePackage[], target: string): void {
  const sources = new Map<string, string>();
  const sourceSeenFrom = (directory: string, name: string): string | undefined => {
    const source = sources.get(join(directory, 'node_modules', name));
    return source !== undefined || directory === target ? source : sourceSeenFrom(dirname(directory), name);
  };
  // Our optional addons are left out, because users opt in by installing them.
  const dependents: Dependent[] = packages.map(({ directory, manifest }) => ({
    destination: join(target, 'node_modules', manifest.name),
    libraries: installedIn(join(directory, 'node_modules'), Object.keys(manifest.dependencies ?? {})),
  }));
  // The loop also visits the entries that are added meanwhile, so a package's libraries are placed before their own.
  for (const dependent of dependents) {
    for (const [name, source] of dependent.libraries) {
      const seen = sourceSeenFrom(dependent.destination, name);
      if (seen === source) continue;
      const destination = join(seen === undefined ? target : dependent.destination, 'node_modules', name);
      sources.set(destination, source);
      dependents.push({ destination, libraries: librariesOf(source, name) });
    }
  }
  const filter = (path: string): boolean => !unused.test(path.replaceAll(sep, '/'));
  for (const [destination, source] of sources) cpSync(source, destination, { recursive: true, filter });
}

/** pnpm links a library's dependencies next to it. */
function librariesOf(source: string, name: string): Map<string, string> {
  const { dependencies, optionalDependencies, peerDependencies = {}, peerDependenciesMeta } = readManifest(source);
  const peers = Object.keys(peerDependencies).filter((peer) => peerDependenciesMeta?.[peer]?.optional !== true);
  const names = [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers];
  return installedIn(source.slice(0, -name.length), names);
}

/** The binaries for other platforms are not installed. */
function installedIn(modules: string, names: readonly string[]): Map<string, string> {
  const installed = names.filter((name) => !name.startsWith('@fleetmq/') && existsSync(join(modules, name)));
  return new Map(installed.map((name) => [name, realpathSync(join(modules, name))]));
}
