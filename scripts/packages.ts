/**
 * The packages as a registry takes them: JavaScript beside its declarations, without tests, and with exact versions of what they need. A client runs in
 * Node >= 22.18 (HTTP/2 requests with raw headers) and in browsers, everything else in Node >= 24. In the workspace the same packages run from their sources.
 */
import { copyFileSync, existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { transform } from 'esbuild';
import { type EntryPoints, reachableFiles, relativeSource } from './reachable.ts';
import { root } from './tools.ts';

export interface WorkspacePackage {
  readonly folder: string;
  readonly manifest: Manifest;
  /** Of Node, such as `22.18`. */
  readonly oldestNode: string;
}

interface Manifest extends EntryPoints {
  readonly name: string;
  readonly version: string;
  readonly description?: string;
  readonly dependencies?: Dependencies;
  readonly optionalDependencies?: Dependencies;
}

type Dependencies = Readonly<Record<string, string>>;

/** What people install, and the oldest Node that it runs in. The rest is what these need; the first of them that does counts. */
const roots = { '@fleetmq/client': '22.18', '@fleetmq/testkit': '24', '@fleetmq/cli': '24' };
/** Where `tsc -b` puts declarations, beside each of its projects. */
const declarations = /(^|\/)dist\/types\//;

/** All packages to publish. */
export function publishedPackages(): WorkspacePackage[] {
  const folders = globSync(['gen', 'packages/*', 'services/*', 'apps/*'], { cwd: root }).map((path) =>
    join(root, path),
  );
  const all = new Map(folders.map((folder) => [readManifest(folder).name, folder]));
  const found = new Map<string, WorkspacePackage>();
  const visit = (name: string, oldestNode: string): void => {
    const folder = all.get(name);
    if (folder === undefined || found.has(name)) return;
    const manifest = readManifest(folder);
    found.set(name, { folder, manifest, oldestNode });
    for (const needed of Object.keys(manifest.dependencies ?? {})) visit(needed, oldestNode);
  };
  for (const [name, oldestNode] of Object.entries(roots)) visit(name, oldestNode);
  return [...found.values()];
}

/** Writes one package to `target`. The declarations have to be there (`tsc -b`). */
export async function writePackage(entry: WorkspacePackage, target: string): Promise<void> {
  const { folder, manifest } = entry;
  const declarationOf = new Map(
    globSync('{.,*}/dist/types/**/*.d.ts', { cwd: folder }).map((path) => [path.replace(declarations, '$1'), path]),
  );
  for (const file of reachableFiles(folder, manifest)) {
    const path = file.slice(0, -'.ts'.length);
    const source = join(folder, file);
    const declaration = declarationOf.get(`${path}.d.ts`);
    if (declaration === undefined) throw new Error(`${source} is shipped, but no tsconfig.json includes it`);
    const { code } = await transform(readFileSync(source, 'utf8'), {
      loader: 'ts',
      target: 'node22',
      sourcefile: path,
    });
    mkdirSync(dirname(join(target, path)), { recursive: true });
    writeFileSync(join(target, `${path}.js`), toJavaScriptPaths(code));
    writeFileSync(join(target, `${path}.d.ts`), toJavaScriptPaths(readFileSync(join(folder, declaration), 'utf8')));
  }
  writeFileSync(join(target, 'package.json'), `${JSON.stringify(publishedManifest(entry), null, 2)}\n`);
  copyFileSync(join(root, 'LICENSE'), join(target, 'LICENSE'));
  writeFileSync(join(target, 'README.md'), readmeOf(manifest));
}

/** Other files of the package, in imports and in `new URL('./thread.ts', import.meta.url)`. */
function toJavaScriptPaths(code: string): string {
  return code.replace(relativeSource, '$1$2.js$1');
}

function publishedManifest({ folder, manifest, oldestNode }: WorkspacePackage): object {
  const { name, version, exports, bin, dependencies, optionalDependencies } = manifest;
  const entries = Object.entries(exports ?? {}).map(([key, path]) => {
    const base = path.slice(0, -'.ts'.length);
    return [key, { types: `${base}.d.ts`, default: `${base}.js` }];
  });
  const programs = Object.entries(bin ?? {}).map(([program, path]) => [program, path.replace(/\.ts$/, '.js')]);
  return {
    name,
    version,
    description: descriptionOf(manifest),
    license: 'Apache-2.0',
    type: 'module',
    engines: { node: `>=${oldestNode}` },
    sideEffects: false,
    ...(entries.length > 0 && { exports: Object.fromEntries(entries) }),
    ...(programs.length > 0 && { bin: Object.fromEntries(programs) }),
    dependencies: exactVersions(folder, dependencies),
    ...(optionalDependencies !== undefined && {
      optionalDependencies: exactVersions(folder, optionalDependencies),
    }),
  };
}

/** As they are installed here. */
function exactVersions(folder: string, dependencies: Dependencies = {}): Dependencies {
  const versions = Object.entries(dependencies).map(([name, wanted]) => {
    const installed = join(folder, 'node_modules', name);
    return [name, existsSync(installed) ? readManifest(installed).version : wanted];
  });
  return Object.fromEntries(versions);
}

function readManifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
}

function descriptionOf({ name, description }: Manifest): string {
  return description ?? `Part of FleetMQ, a distributed message log: ${name.slice('@fleetmq/'.length)}.`;
}

function readmeOf(manifest: Manifest): string {
  return `# ${manifest.name}\n\n${descriptionOf(manifest)}\n`;
}
